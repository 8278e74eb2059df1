# Scrapes the server of each of three machines, and checks the alerts: docs/how-to/monitor.md has the steps.
global:
  scrape_interval: 30s
  evaluation_interval: 30s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: store-manager
    scheme: https
    authorization: { credentials_file: monitor.key }
    tls_config: { ca_file: stores.crt }
    static_configs:
      - targets: ["192.168.1.21:5000", "192.168.1.22:5000", "192.168.1.23:5000"]
