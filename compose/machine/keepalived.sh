#!/bin/sh
# Runs keepalived, which keeps FLOATING_ADDRESS on one of the healthiest machines.
# Healthy machines have the same priority, so a machine that comes back does not take the address from another one.
set -eu

if [ "${1:-}" = can-sell ]; then
    # This asks the proxy on loopback and sends no secret, so the certificate does not matter.
    curl --silent --insecure --noproxy '*' --max-time 4 --connect-to ::127.0.0.1: "https://$2/readyz" \
        | grep --quiet '"writes": *"all"'
    exit
fi

interface=$(ip -oneline address show to "$MACHINE_ADDRESS" | awk '{ print $2; exit }')
if [ -z "$interface" ]; then
    echo "This machine does not have the address $MACHINE_ADDRESS: set it, or copy the right folder here." >&2
    exit 1
fi

cat > /run/keepalived.conf <<CONFIGURATION
global_defs {
    vrrp_version 3
    enable_script_security
    script_user root
    # Clients that missed a move, or heard two machines claim the address, are corrected.
    vrrp_garp_master_refresh 1
}
vrrp_script proxy_listens {
    script "/bin/bash -c '</dev/tcp/127.0.0.1/80'"
    interval 1
    fall 2
    weight -60
}
# A machine that can't sell still takes the address if no other can: it shows the catalogue.
vrrp_script can_sell {
    script "/bin/sh $0 can-sell $SHOP_ADDRESS"
    interval 2
    timeout 5
    fall 2
    rise 5
    weight -30
}
vrrp_instance shop {
    state BACKUP
    interface $interface
    virtual_router_id $((${FLOATING_ADDRESS##*.} % 255 + 1))
    priority 200
    advert_int 0.3
    unicast_src_ip $MACHINE_ADDRESS
    unicast_peer {
        $FIRST_PEER
        $SECOND_PEER
    }
    virtual_ipaddress {
        $FLOATING_ADDRESS/32
    }
    track_script {
        proxy_listens
        can_sell
    }
}
CONFIGURATION
exec keepalived --dont-fork --log-console --no-syslog --vrrp --use-file /run/keepalived.conf
