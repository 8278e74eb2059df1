// Writes to a printer on USB or a serial port. Each job opens and closes the port, so other tabs can use it too.

import { Mistake } from "../../ui/errors.js";
import { texts } from "../../ui/texts.js";

/** @import {Choices} from "./choices.js" */

const t = texts("equipment");

/** TypeScript has no types for WebUSB and Web Serial. @type {any} */
const browser = globalThis.navigator;

const TIMEOUT_MS = 5000;
/** A byte takes about a millisecond at 9600 baud, and a printer on USB reads only as fast as it prints. */
const TIMEOUT_PER_BYTE_MS = 1.5;
const PRINTER_CLASS = 7;

/** @param {any} device */
const nameUsb = (device) => [device.vendorId, device.productId, device.serialNumber].join(":");
/** @param {any} port */
const nameSerial = (port) => [port.getInfo().usbVendorId, port.getInfo().usbProductId].join(":");

/** @param {"usb" | "serial"} way */
export const supports = (way) => Boolean(browser[way]);

/** Let the person pick a device in the browser's list, and return its name. @param {"usb" | "serial"} way */
export async function pickDevice(way) {
  try {
    if (way === "usb") {
      return nameUsb(await browser.usb.requestDevice({ filters: [] }));
    }
    const port = await browser.serial.requestPort();
    // Built-in ports and equal adapters all have the same name, so only the new one may keep its permission.
    for (const other of await browser.serial.getPorts()) {
      if (other !== port && nameSerial(other) === nameSerial(port)) {
        await other.forget();
      }
    }
    return nameSerial(port);
  } catch {
    throw new Mistake(t("none_picked"));
  }
}

/** @typedef {{write: (bytes: Uint8Array) => Promise<void>, close: () => Promise<void>}} Connection */

/** @param {Choices} choices @returns {Promise<Connection>} */
async function connectUsb(choices) {
  const device = (await browser.usb.getDevices()).find((/** @type {any} */ one) => nameUsb(one) === choices.device);
  await device.open();
  try {
    if (!device.configuration) {
      await device.selectConfiguration(1);
    }
    /** @type {any[]} */
    const interfaces = device.configuration.interfaces;
    const outputOf = (/** @type {any} */ { alternate }) =>
      alternate.endpoints.find((/** @type {any} */ one) => one.direction === "out" && one.type === "bulk");
    const printer =
      interfaces.find((one) => one.alternate.interfaceClass === PRINTER_CLASS) ?? interfaces.find(outputOf);
    await device.claimInterface(printer.interfaceNumber);
    return {
      async write(bytes) {
        const { status, bytesWritten } = await device.transferOut(outputOf(printer).endpointNumber, bytes);
        if (status !== "ok" || bytesWritten !== bytes.length) {
          throw new Error(status);
        }
      },
      close: () => device.close(),
    };
  } catch (error) {
    await device.close();
    throw error;
  }
}

/** @param {Choices} choices @returns {Promise<Connection>} */
async function connectSerial({ device, baudRate }) {
  const port = (await browser.serial.getPorts()).find((/** @type {any} */ one) => nameSerial(one) === device);
  await port.open({ baudRate });
  const writer = port.writable.getWriter();
  return {
    async write(bytes) {
      await writer.write(bytes);
      await writer.close(); // only this waits until the bytes have left
    },
    async close() {
      await writer.abort().catch(() => {});
      writer.releaseLock();
      await port.close();
    },
  };
}

/** @template T @param {Promise<T>} work @param {number} timeoutMs @returns {Promise<T>} */
const within = (work, timeoutMs) =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(reject, timeoutMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });

/**
 * Return once the printer has the bytes. Throws `Mistake`.
 * @param {Choices} choices @param {Uint8Array} bytes @param {() => void} [before] Runs once the port is open.
 */
export async function writeToPort(choices, bytes, before) {
  const connecting = choices.way === "usb" ? connectUsb(choices) : connectSerial(choices);
  const connection = await within(connecting, TIMEOUT_MS).catch(() => {
    connecting.then((late) => late.close()).catch(() => {});
    throw new Mistake(t("not_connected"));
  });
  try {
    before?.();
    await within(connection.write(bytes), TIMEOUT_MS + bytes.length * TIMEOUT_PER_BYTE_MS).catch(() => {
      throw new Mistake(texts("errors")("PRINTER_SILENT"));
    });
  } finally {
    await within(connection.close(), TIMEOUT_MS).catch(() => {});
  }
}
