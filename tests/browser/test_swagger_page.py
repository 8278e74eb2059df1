"""The Swagger page shows groups, although the document keeps its tags."""

from tests.support.waiting import until


def test_the_reports_are_one_group_and_a_link_opens_its_operation(page):
    page.open("/swagger#/reports/report_margins")

    def find(selector):
        return page.driver.find_elements("css selector", selector)

    until(lambda: find("#operations-reports-report_margins.is-open"))
    assert find("#operations-reports-report_low_stock")
    assert 15 <= len(find(".opblock-tag")) <= 22
    page.screenshot("swagger")
