heat_template_version: 2021-04-16
description: A network, a load balancer and a group of web servers that grows and shrinks with the load.

parameters:
  image:
    type: string
    constraints:
      - custom_constraint: glance.image
  flavor:
    type: string
    default: m1.tiny
  external_network:
    type: string
    default: public
  min_size: {type: number, default: 2}
  max_size: {type: number, default: 5}
  script:
    description: What a new server runs first.
    type: string
    default: |
      #!/bin/sh
      apt-get update && apt-get install -y nginx
  busy_percent:
    description: The mean CPU use, over two minutes, above which a server is added.
    type: number
    default: 80
  idle_percent:
    description: The mean CPU use, over 15 minutes, below which a server is removed.
    type: number
    default: 5

resources:
  network:
    type: OS::Neutron::Net
  subnet:
    type: OS::Neutron::Subnet
    properties:
      network: {get_resource: network}
      cidr: 10.20.0.0/24
  router:
    type: OS::Neutron::Router
    properties:
      external_gateway_info: {network: {get_param: external_network}}
  interface:
    type: OS::Neutron::RouterInterface
    properties:
      router: {get_resource: router}
      subnet: {get_resource: subnet}
  firewall:
    type: OS::Neutron::SecurityGroup
    properties:
      rules:
        - {protocol: tcp, port_range_min: 80, port_range_max: 80}

  balancer:
    type: OS::Octavia::LoadBalancer
    properties:
      vip_subnet: {get_resource: subnet}
  listener:
    type: OS::Octavia::Listener
    properties:
      loadbalancer: {get_resource: balancer}
      protocol: TCP
      protocol_port: 80
  pool:
    type: OS::Octavia::Pool
    properties:
      listener: {get_resource: listener}
      protocol: TCP
      lb_algorithm: SOURCE_IP_PORT
  monitor:
    type: OS::Octavia::HealthMonitor
    properties:
      pool: {get_resource: pool}
      type: TCP
      delay: 5
      timeout: 3
      max_retries: 2
  address:
    type: OS::Neutron::FloatingIP
    properties:
      floating_network: {get_param: external_network}
      port_id: {get_attr: [balancer, vip_port_id]}

  servers:
    type: OS::Heat::AutoScalingGroup
    properties:
      min_size: {get_param: min_size}
      max_size: {get_param: max_size}
      resource:
        type: web-server.yaml
        properties:
          image: {get_param: image}
          flavor: {get_param: flavor}
          subnet: {get_resource: subnet}
          security_group: {get_resource: firewall}
          pool: {get_resource: pool}
          script: {get_param: script}
          group: {get_param: OS::stack_id}
  scale_out:
    type: OS::Heat::ScalingPolicy
    properties:
      auto_scaling_group_id: {get_resource: servers}
      adjustment_type: change_in_capacity
      scaling_adjustment: 1
      cooldown: 60
  busy:
    type: OS::Aodh::GnocchiAggregationByResourcesAlarm
    properties:
      metric: cpu_util
      resource_type: instance
      query:
        str_replace:
          template: '{"=": {"server_group": "STACK"}}'
          params: {STACK: {get_param: OS::stack_id}}
      granularity: 60
      evaluation_periods: 2
      comparison_operator: gt
      threshold: {get_param: busy_percent}
      alarm_actions: [{get_attr: [scale_out, alarm_url]}]
  scale_in:
    type: OS::Heat::ScalingPolicy
    properties:
      auto_scaling_group_id: {get_resource: servers}
      adjustment_type: change_in_capacity
      scaling_adjustment: -1
      cooldown: 60
  idle:
    type: OS::Aodh::GnocchiAggregationByResourcesAlarm
    properties:
      metric: cpu_util
      resource_type: instance
      query:
        str_replace:
          template: '{"=": {"server_group": "STACK"}}'
          params: {STACK: {get_param: OS::stack_id}}
      granularity: 300
      evaluation_periods: 3
      comparison_operator: lt
      threshold: {get_param: idle_percent}
      alarm_actions: [{get_attr: [scale_in, alarm_url]}]

outputs:
  url:
    value:
      make_url: {scheme: http, host: {get_attr: [address, floating_ip_address]}}
  scale_out_url:
    description: A POST to this URL adds a server.
    value: {get_attr: [scale_out, alarm_url]}
