"""Networks and load balancers."""
