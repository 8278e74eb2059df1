"""The camera, in a browser without `BarcodeDetector`, and the display work when first used without the server."""

from tests.support import browsers
from tests.support.cameras import photograph
from tests.support.clerks import booked, open_counter, pay, total_is
from tests.support.visitors import Visitor


def test_the_camera_sells_and_the_display_opens_without_the_server(site, tmp_path, monkeypatch):
    tea, film = site.product(price="4.35"), tmp_path / "camera.y4m"
    frame = photograph(tea["barcode"]).tobytes()
    film.write_bytes(b"YUV4MPEG2 W640 H480 F10:1 Ip A1:1 C420jpeg\nFRAME\n" + frame + b"\x80" * (len(frame) // 2))
    camera = (
        "use-fake-ui-for-media-stream",
        "use-fake-device-for-media-stream",
        f"use-file-for-fake-video-capture={film}",
    )
    monkeypatch.setattr(site.line, "saves_downloads", False)
    with browsers.start_chrome(more_flags=camera) as driver:
        page = Visitor(driver, site)
        open_counter(page)
        page.wait(lambda: driver.execute_script("return !!navigator.serviceWorker.controller"), "the service worker")
        site.line.is_cut = True
        open_counter(page)
        page.see("No connection")
        driver.execute_script("delete window.BarcodeDetector")
        page.click("Scan with the camera")
        total_is(page, "$4.35")
        page.screenshot("camera-offline")
        page.click("Close the camera")
        pay(page, "Cash", "5")
        page.see("1 sale waits")
        loaded = driver.execute_script("return performance.getEntriesByType('resource').map((one) => one.name)")
        assert f"{site.address}/static/vendor/zxing_reader.wasm" in loaded
        assert [name for name in loaded if not name.startswith(site.address)] == []

        page.click("Shift")
        page.click("Equipment")
        page.click("Open the display")
        page.click("Sale")  # in another view, the display does not show the last sale
        driver.switch_to.window(page.wait(lambda: driver.window_handles[1:], "the display")[0])
        page.see(tea["name"], "Total $4.35", "Change $0.65")
        site.line.mend()
        assert booked(site, tea)["total"] == "4.35"
