"""This machine's clock, systemd unit and files."""
