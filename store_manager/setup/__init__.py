"""What makes one machine a shop's server: its name, ports and certificates, and the start with the machine."""
