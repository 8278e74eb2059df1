name: Report a bug
description: The store does something wrong. You may write in French or English.
body:
  - type: markdown
    attributes:
      value: >-
        This report is public. Remove access keys, sign-in links and customers' data.
        For a security weakness, follow SECURITY.md instead.
  - type: textarea
    id: steps
    attributes:
      label: What did you do?
      description: The steps, in order. For a page, name the device and the browser.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What happened, and what did you expect?
      description: Copy the error message whole.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `store-manager --version`. In a clone, the command is `.venv/bin/store-manager --version`.
    validations:
      required: true
  - type: textarea
    id: health
    attributes:
      label: The response of /health
      description: Open the store's address with `/health` at its end, and copy the text. If the store does not start, say so.
      render: json
    validations:
      required: true
