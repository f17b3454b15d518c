- name: A server with a data volume, behind a load balancer
  hosts: localhost
  gather_facts: false
  vars:
    image: debian-13
    flavor: m1.small
  tasks:
    - name: Network
      openstack.cloud.network:
        name: app
    - name: Subnet
      openstack.cloud.subnet:
        name: app
        network_name: app
        cidr: 10.30.0.0/24
    - name: Router
      openstack.cloud.router:
        name: app
        network: public
        interfaces: [app]
    - name: Security group
      openstack.cloud.security_group:
        name: app
    - name: HTTP from the subnet
      openstack.cloud.security_group_rule:
        security_group: app
        protocol: tcp
        port_range_min: 80
        port_range_max: 80
        remote_ip_prefix: 10.30.0.0/24
    - name: Server
      openstack.cloud.server:
        name: app
        image: "{{ image }}"
        flavor: "{{ flavor }}"
        network: app
        security_groups: [app]
        auto_ip: false
      register: made
    - name: Volume
      openstack.cloud.volume:
        name: app-data
        size: 1
    - name: Attachment
      openstack.cloud.server_volume:
        server: app
        volume: app-data
    - name: Load balancer
      openstack.cloud.loadbalancer:
        name: app
        vip_subnet: app
    - name: Listener
      openstack.cloud.lb_listener:
        name: app
        load_balancer: app
        protocol: HTTP
        protocol_port: 80
    - name: Pool
      openstack.cloud.lb_pool:
        name: app
        listener: app
    - name: Member
      openstack.cloud.lb_member:
        name: app
        pool: app
        address: "{{ made.server.addresses.app[0].addr }}"
        protocol_port: 80
