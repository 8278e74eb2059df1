"""What the tests of Home share."""

FIND_REMINDERS = """
return [...document.querySelectorAll("[aria-busy=false] > button.task")]
  .find((one) => /^\\d+ (reminder|rappel)/.test(one.innerText));
"""


def open_reminders(page):
    """Open the task that has the reminders, however many there are."""
    page.wait(lambda: (task := page.driver.execute_script(FIND_REMINDERS)) and page.hit(task), "the reminders")
