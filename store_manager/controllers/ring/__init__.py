"""The endpoints that show the cluster's nodes, and the page `/ring`."""
