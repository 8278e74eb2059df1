"""Stock: balances, reservations and the ledger of movements."""
