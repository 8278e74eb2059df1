"""What every use case needs: idempotency keys, optimistic locking and pagination."""
