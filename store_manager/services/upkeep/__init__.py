"""Maintenance: background jobs, alarm mails, changes of the currency, and the last step of an upgrade."""
