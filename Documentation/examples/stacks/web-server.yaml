heat_template_version: 2021-04-16
description: One web server in a load balancer's pool. web.yaml uses it as a resource type.

parameters:
  image: {type: string}
  flavor: {type: string}
  subnet: {type: string}
  security_group: {type: string}
  pool: {type: string}
  script: {type: string}
  group: {type: string}

resources:
  server:
    type: OS::Nova::Server
    properties:
      image: {get_param: image}
      flavor: {get_param: flavor}
      networks: [{subnet: {get_param: subnet}}]
      security_groups: [{get_param: security_group}]
      user_data_format: RAW
      user_data: {get_param: script}
      metadata: {metering.server_group: {get_param: group}}
  member:
    type: OS::Octavia::PoolMember
    properties:
      pool: {get_param: pool}
      subnet: {get_param: subnet}
      address: {get_attr: [server, first_address]}
      protocol_port: 80
