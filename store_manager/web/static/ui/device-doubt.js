// Whether an owner may have revoked this device. Any page can learn of that, and the till must know it offline.
//
// The server refuses the session of a revoked device like one that has run out. So the doubt begins with that refusal,
// and ends only when the server recognises the device.

const STORAGE_KEY = "store-manager.device-in-doubt";

export const isDeviceInDoubt = () => localStorage.getItem(STORAGE_KEY) !== null;

/** @param {boolean} isInDoubt */
export function noteDeviceDoubt(isInDoubt) {
  try {
    if (isInDoubt) {
      localStorage.setItem(STORAGE_KEY, "true");
    } else {
      localStorage.removeItem(STORAGE_KEY);
    }
  } catch {
    // Without storage, no till sells while it is locked.
  }
}
