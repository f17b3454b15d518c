heat_template_version: 2021-04-16
description: A volume, a container and a generated password.

parameters:
  size:
    type: number
    description: Of the volume, in GiB.
    default: 1
    constraints:
      - range: {min: 1, max: 100}

resources:
  data:
    type: OS::Cinder::Volume
    properties:
      size: {get_param: size}
  uploads:
    type: OS::Swift::Container
    properties:
      PurgeOnDelete: true
      X-Container-Meta: {volume: {get_resource: data}}
  password:
    type: OS::Heat::RandomString
    properties:
      length: 20

outputs:
  container:
    value: {get_resource: uploads}
  password:
    value: {get_attr: [password, value]}
