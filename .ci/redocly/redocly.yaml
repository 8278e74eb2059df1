extends: [recommended-strict]
telemetry: off
rules:
  info-license-strict: off # the licence has no address
