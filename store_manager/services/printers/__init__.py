"""Receipt printers on the network, and the cash drawers that hang on them."""
