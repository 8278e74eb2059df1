"""What all documents share: orders, transfers and purchase orders change in steps that survive a crash."""
