"""E-mail: the outbox, and the job that sends it by SMTP."""
