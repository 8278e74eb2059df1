"""Resources with a unique value, such as a SKU or an e-mail address."""
