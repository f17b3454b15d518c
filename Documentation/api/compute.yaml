# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort compute API, version: "2.96"}
servers: [{url: /compute}]
security: [{token: []}]
x-microversions: {min: "2.1", max: "2.96"}
paths:
  "/":
    get: {security: []}
  "/v2":
    get: {security: []}
  "/v2.1":
    get: {security: []}
  "/v2.1/extensions":
    get: {x-rule: "os_compute_api:extensions", x-roles: [any]}
  "/v2.1/extensions/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:extensions", x-roles: [any]}
  "/v2.1/flavors":
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin]}
  "/v2.1/flavors/detail":
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
  "/v2.1/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    put: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin], x-since: "2.55"}
    delete: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin]}
  "/v2.1/flavors/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      x-actions:
        "addTenantAccess": {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
        "removeTenantAccess": {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
  "/v2.1/flavors/{id}/os-extra_specs":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
  "/v2.1/flavors/{id}/os-extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    put: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
  "/v2.1/flavors/{id}/os-flavor-access":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
  "/v2.1/images":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/images/detail":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/images/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/images/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
  "/v2.1/images/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
  "/v2.1/limits":
    get: {x-rule: "os_compute_api:limits", x-roles: [any]}
  "/v2.1/os-aggregates":
    get: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    post: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/os-aggregates/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    put: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/os-aggregates/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-actions:
        "add_host": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        "remove_host": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        "set_metadata": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/os-aggregates/{id}/images":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin], x-since: "2.81"}
  "/v2.1/os-availability-zone":
    get: {x-rule: "os_compute_api:os-availability-zone:list", x-roles: [any]}
  "/v2.1/os-availability-zone/detail":
    get: {x-rule: "os_compute_api:os-availability-zone:detail", x-roles: [admin]}
  "/v2.1/os-console-auth-tokens/{token}":
    parameters: [{$ref: "#/components/parameters/token"}]
    get: {x-rule: "os_compute_api:os-console-auth-tokens", x-roles: [admin]}
  "/v2.1/os-floating-ip-pools":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-floating-ips":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-floating-ips/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-hosts":
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/os-hosts/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
    put: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/os-hosts/{id}/{power}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/power"}]
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/os-hypervisors":
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/os-hypervisors/detail":
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/os-hypervisors/statistics":
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.87"}
  "/v2.1/os-hypervisors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/os-hypervisors/{id}/search":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.52"}
  "/v2.1/os-hypervisors/{id}/servers":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.52"}
  "/v2.1/os-hypervisors/{id}/uptime":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.87"}
  "/v2.1/os-keypairs":
    get: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
  "/v2.1/os-keypairs/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
    delete: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
  "/v2.1/os-migrations":
    get: {x-rule: "os_compute_api:os-migrations:index", x-roles: [admin]}
  "/v2.1/os-networks":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-quota-class-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-class-sets", x-roles: [admin]}
    put: {x-rule: "os_compute_api:os-quota-class-sets", x-roles: [admin]}
  "/v2.1/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-quota-sets:update", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-quota-sets:update", x-roles: [admin]}
  "/v2.1/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:defaults", x-roles: [any]}
  "/v2.1/os-quota-sets/{id}/detail":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:show", x-roles: [reader]}
  "/v2.1/os-schedules":
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-schedules:create", x-roles: [member]}
  "/v2.1/os-schedules/{schedule}":
    parameters: [{$ref: "#/components/parameters/schedule"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-schedules:delete", x-roles: [member]}
  "/v2.1/os-schedules/{schedule}/runs":
    parameters: [{$ref: "#/components/parameters/schedule"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-schedules:run", x-roles: [member]}
  "/v2.1/os-security-group-rules":
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-security-groups":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-server-backups":
    get: {x-rule: "os_compute_api:os-server-backups:show", x-roles: [reader]}
  "/v2.1/os-server-backups/import":
    post: {x-rule: "os_compute_api:os-server-backups:import", x-roles: [admin]}
  "/v2.1/os-server-backups/{point}":
    parameters: [{$ref: "#/components/parameters/point"}]
    get: {x-rule: "os_compute_api:os-server-backups:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-backups:delete", x-roles: [member]}
  "/v2.1/os-server-backups/{point}/servers":
    parameters: [{$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/os-server-backups/{point}/verify":
    parameters: [{$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-backups:verify", x-roles: [member]}
  "/v2.1/os-server-backups/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-backups:restore", x-roles: [member]}
  "/v2.1/os-server-external-events":
    post: {x-rule: "os_compute_api:os-server-external-events", x-roles: [admin, service]}
  "/v2.1/os-server-groups":
    get: {x-rule: "os_compute_api:os-server-groups:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-server-groups:create", x-roles: [member]}
  "/v2.1/os-server-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-groups:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-groups:delete", x-roles: [member]}
  "/v2.1/os-server-snapshots":
    get: {x-rule: "os_compute_api:os-server-snapshots:show", x-roles: [reader]}
  "/v2.1/os-server-snapshots/{point}":
    parameters: [{$ref: "#/components/parameters/point"}]
    get: {x-rule: "os_compute_api:os-server-snapshots:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-snapshots:delete", x-roles: [member]}
  "/v2.1/os-server-snapshots/{point}/servers":
    parameters: [{$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/os-server-snapshots/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-snapshots:restore", x-roles: [member]}
  "/v2.1/os-services":
    get: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/os-services/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/os-simple-tenant-usage":
    get: {x-rule: "os_compute_api:os-simple-tenant-usage:list", x-roles: [admin]}
  "/v2.1/os-simple-tenant-usage/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-simple-tenant-usage:show", x-roles: [reader]}
  "/v2.1/os-snapshots":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-snapshots/detail":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-tenant-networks":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-tenant-networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-volumes":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-volumes/detail":
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/os-volumes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/ringfort/nodes":
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/ringfort/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/node"}]
    get: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/ringfort/tasks":
    get: {x-rule: "os_compute_api:os-instance-actions:list", x-roles: [reader]}
  "/v2.1/servers":
    get: {x-rule: "os_compute_api:servers:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/servers/detail":
    get: {x-rule: "os_compute_api:servers:detail", x-roles: [reader]}
  "/v2.1/servers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:servers:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:servers:update", x-roles: [member]}
    delete: {x-rule: "os_compute_api:servers:delete", x-roles: [member]}
  "/v2.1/servers/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      x-actions:
        "addFixedIp": {x-rule: "os_compute_api:os-multinic:add", x-roles: [member], x-until: "2.43"}
        "addFloatingIp": {x-rule: "os_compute_api:os-floating-ips:add", x-roles: [member], x-until: "2.43"}
        "addSecurityGroup": {x-rule: "os_compute_api:os-security-groups:add", x-roles: [member]}
        "changePassword": {x-rule: "os_compute_api:os-admin-password", x-roles: [member]}
        "confirmResize": {x-rule: "os_compute_api:servers:confirm_resize", x-roles: [member]}
        "createBackup": {x-rule: "os_compute_api:os-create-backup", x-roles: [member]}
        "createImage": {x-rule: "os_compute_api:servers:create_image", x-roles: [member]}
        "evacuate": {x-rule: "os_compute_api:os-evacuate", x-roles: [admin]}
        "forceDelete": {x-rule: "os_compute_api:os-deferred-delete:force", x-roles: [member]}
        "lock": {x-rule: "os_compute_api:os-lock-server:lock", x-roles: [member]}
        "migrate": {x-rule: "os_compute_api:os-migrate-server:migrate", x-roles: [admin]}
        "os-getConsoleOutput": {x-rule: "os_compute_api:os-console-output", x-roles: [member]}
        "os-getSPICEConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-getSerialConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-getVNCConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-migrateLive": {x-rule: "os_compute_api:os-migrate-server:migrate_live", x-roles: [admin]}
        "os-resetState": {x-rule: "os_compute_api:os-admin-actions:reset_state", x-roles: [admin]}
        "os-start": {x-rule: "os_compute_api:servers:os-start", x-roles: [member]}
        "os-stop": {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        "pause": {x-rule: "os_compute_api:servers:pause", x-roles: [member]}
        "reboot": {x-rule: "os_compute_api:servers:reboot", x-roles: [member]}
        "rebuild": {x-rule: "os_compute_api:servers:rebuild", x-roles: [member]}
        "removeFixedIp": {x-rule: "os_compute_api:os-multinic:remove", x-roles: [member], x-until: "2.43"}
        "removeFloatingIp": {x-rule: "os_compute_api:os-floating-ips:remove", x-roles: [member], x-until: "2.43"}
        "removeSecurityGroup": {x-rule: "os_compute_api:os-security-groups:remove", x-roles: [member]}
        "rescue": {x-rule: "os_compute_api:os-rescue", x-roles: [member]}
        "resize": {x-rule: "os_compute_api:servers:resize", x-roles: [member]}
        "restore": {x-rule: "os_compute_api:servers:restore", x-roles: [member]}
        "resume": {x-rule: "os_compute_api:servers:resume", x-roles: [member]}
        "revertResize": {x-rule: "os_compute_api:servers:revert_resize", x-roles: [member]}
        "shelve": {x-rule: "os_compute_api:servers:shelve", x-roles: [member]}
        "shelveOffload": {x-rule: "os_compute_api:servers:shelveOffload", x-roles: [member]}
        "suspend": {x-rule: "os_compute_api:servers:suspend", x-roles: [member]}
        "unlock": {x-rule: "os_compute_api:os-lock-server:unlock", x-roles: [member]}
        "unpause": {x-rule: "os_compute_api:servers:unpause", x-roles: [member]}
        "unrescue": {x-rule: "os_compute_api:servers:unrescue", x-roles: [member]}
        "unshelve": {x-rule: "os_compute_api:os-shelve:unshelve", x-roles: [member]}
  "/v2.1/servers/{id}/cdroms":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-volumes-attachments:create", x-roles: [member]}
  "/v2.1/servers/{id}/cdroms/{cdrom}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/cdrom"}]
    delete: {x-rule: "os_compute_api:os-volumes-attachments:delete", x-roles: [member]}
  "/v2.1/servers/{id}/diagnostics":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-diagnostics", x-roles: [admin]}
  "/v2.1/servers/{id}/guest-channel":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-guest-channel", x-roles: [admin]}
  "/v2.1/servers/{id}/ips":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:ips:index", x-roles: [reader]}
  "/v2.1/servers/{id}/ips/{network}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/network"}]
    get: {x-rule: "os_compute_api:ips:show", x-roles: [reader]}
  "/v2.1/servers/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:server-metadata:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
    put: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
  "/v2.1/servers/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:server-metadata:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
    delete: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
  "/v2.1/servers/{id}/migrations":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.23"}
  "/v2.1/servers/{id}/migrations/{number}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}]
    get: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.23"}
    delete: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.24"}
  "/v2.1/servers/{id}/migrations/{number}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}]
    post:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.22"
      x-actions:
        "force_complete": {x-rule: "os_compute_api:servers:migrations", x-roles: [admin]}
  "/v2.1/servers/{id}/os-backups":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-server-backups:create", x-roles: [member]}
  "/v2.1/servers/{id}/os-instance-actions":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-instance-actions:list", x-roles: [reader]}
  "/v2.1/servers/{id}/os-instance-actions/{request}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/request"}]
    get: {x-rule: "os_compute_api:os-instance-actions:show", x-roles: [reader]}
  "/v2.1/servers/{id}/os-interface":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-attach-interfaces:list", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-attach-interfaces:create", x-roles: [member]}
  "/v2.1/servers/{id}/os-interface/{port}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/port"}]
    get: {x-rule: "os_compute_api:os-attach-interfaces:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-attach-interfaces:delete", x-roles: [member]}
  "/v2.1/servers/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-rewind-window:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-rewind-window:update", x-roles: [member]}
  "/v2.1/servers/{id}/os-rollback":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-rollback", x-roles: [member]}
  "/v2.1/servers/{id}/os-root-disk":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "os_compute_api:os-root-disk:update", x-roles: [member]}
  "/v2.1/servers/{id}/os-schedule-runs":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
  "/v2.1/servers/{id}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-security-groups:list", x-roles: [reader]}
  "/v2.1/servers/{id}/os-server-password":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-password:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-password:clear", x-roles: [member]}
  "/v2.1/servers/{id}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-server-snapshots:create", x-roles: [member]}
  "/v2.1/servers/{id}/os-volume_attachments":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-volumes-attachments:create", x-roles: [member]}
  "/v2.1/servers/{id}/os-volume_attachments/{volume}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/volume"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-volumes-attachments:update", x-roles: [member], x-since: "2.85", x-earlier: [{x-rule: "os_compute_api:os-volumes-attachments:swap", x-roles: [admin], x-until: "2.84"}]}
    delete: {x-rule: "os_compute_api:os-volumes-attachments:delete", x-roles: [member]}
  "/v2.1/servers/{id}/remote-consoles":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-since: "2.6"}
  "/v2.1/servers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-tags:show", x-roles: [reader], x-since: "2.26"}
    put: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
    delete: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
  "/v2.1/servers/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "os_compute_api:os-server-tags:show", x-roles: [reader], x-since: "2.26"}
    put: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
    delete: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
  "/v2.1/servers/{id}/topology":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:server-topology", x-roles: [reader], x-since: "2.78"}
  "/v2.1/{project}/extensions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:extensions", x-roles: [any]}
  "/v2.1/{project}/extensions/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:extensions", x-roles: [any]}
  "/v2.1/{project}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin]}
  "/v2.1/{project}/flavors/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
  "/v2.1/{project}/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    put: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin], x-since: "2.55"}
    delete: {x-rule: "os_compute_api:os-flavor-manage", x-roles: [admin]}
  "/v2.1/{project}/flavors/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      x-actions:
        "addTenantAccess": {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
        "removeTenantAccess": {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
  "/v2.1/{project}/flavors/{id}/os-extra_specs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
  "/v2.1/{project}/flavors/{id}/os-extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:flavors", x-roles: [any]}
    put: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-flavor-extra-specs:update", x-roles: [admin]}
  "/v2.1/{project}/flavors/{id}/os-flavor-access":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
  "/v2.1/{project}/images":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/images/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/images/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/images/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
  "/v2.1/{project}/images/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.38"}
  "/v2.1/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:limits", x-roles: [any]}
  "/v2.1/{project}/os-aggregates":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    post: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/{project}/os-aggregates/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    put: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/{project}/os-aggregates/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-actions:
        "add_host": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        "remove_host": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        "set_metadata": {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
  "/v2.1/{project}/os-aggregates/{id}/images":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin], x-since: "2.81"}
  "/v2.1/{project}/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-availability-zone:list", x-roles: [any]}
  "/v2.1/{project}/os-availability-zone/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-availability-zone:detail", x-roles: [admin]}
  "/v2.1/{project}/os-console-auth-tokens/{token}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/token"}]
    get: {x-rule: "os_compute_api:os-console-auth-tokens", x-roles: [admin]}
  "/v2.1/{project}/os-floating-ip-pools":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-floating-ips":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-floating-ips/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-hosts":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/{project}/os-hosts/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
    put: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/{project}/os-hosts/{id}/{power}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/power"}]
    get: {x-rule: "os_compute_api:os-hosts", x-roles: [admin], x-until: "2.42"}
  "/v2.1/{project}/os-hypervisors":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/{project}/os-hypervisors/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/{project}/os-hypervisors/statistics":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.87"}
  "/v2.1/{project}/os-hypervisors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/{project}/os-hypervisors/{id}/search":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.52"}
  "/v2.1/{project}/os-hypervisors/{id}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.52"}
  "/v2.1/{project}/os-hypervisors/{id}/uptime":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin], x-until: "2.87"}
  "/v2.1/{project}/os-keypairs":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
    post: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
  "/v2.1/{project}/os-keypairs/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
    delete: {x-rule: "os_compute_api:os-keypairs", x-roles: [any]}
  "/v2.1/{project}/os-migrations":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-migrations:index", x-roles: [admin]}
  "/v2.1/{project}/os-networks":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-networks/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-quota-class-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-class-sets", x-roles: [admin]}
    put: {x-rule: "os_compute_api:os-quota-class-sets", x-roles: [admin]}
  "/v2.1/{project}/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-quota-sets:update", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-quota-sets:update", x-roles: [admin]}
  "/v2.1/{project}/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:defaults", x-roles: [any]}
  "/v2.1/{project}/os-quota-sets/{id}/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-quota-sets:show", x-roles: [reader]}
  "/v2.1/{project}/os-schedules":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-schedules:create", x-roles: [member]}
  "/v2.1/{project}/os-schedules/{schedule}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/schedule"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-schedules:delete", x-roles: [member]}
  "/v2.1/{project}/os-schedules/{schedule}/runs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/schedule"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-schedules:run", x-roles: [member]}
  "/v2.1/{project}/os-security-group-rules":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    put: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-server-backups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-server-backups:show", x-roles: [reader]}
  "/v2.1/{project}/os-server-backups/import":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "os_compute_api:os-server-backups:import", x-roles: [admin]}
  "/v2.1/{project}/os-server-backups/{point}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    get: {x-rule: "os_compute_api:os-server-backups:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-backups:delete", x-roles: [member]}
  "/v2.1/{project}/os-server-backups/{point}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/{project}/os-server-backups/{point}/verify":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-backups:verify", x-roles: [member]}
  "/v2.1/{project}/os-server-backups/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-backups:restore", x-roles: [member]}
  "/v2.1/{project}/os-server-external-events":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "os_compute_api:os-server-external-events", x-roles: [admin, service]}
  "/v2.1/{project}/os-server-groups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-server-groups:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-server-groups:create", x-roles: [member]}
  "/v2.1/{project}/os-server-groups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-groups:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-groups:delete", x-roles: [member]}
  "/v2.1/{project}/os-server-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-server-snapshots:show", x-roles: [reader]}
  "/v2.1/{project}/os-server-snapshots/{point}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    get: {x-rule: "os_compute_api:os-server-snapshots:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-snapshots:delete", x-roles: [member]}
  "/v2.1/{project}/os-server-snapshots/{point}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/{project}/os-server-snapshots/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}]
    post: {x-rule: "os_compute_api:os-server-snapshots:restore", x-roles: [member]}
  "/v2.1/{project}/os-services":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/{project}/os-services/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    put: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
    delete: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/{project}/os-simple-tenant-usage":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-simple-tenant-usage:list", x-roles: [admin]}
  "/v2.1/{project}/os-simple-tenant-usage/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-simple-tenant-usage:show", x-roles: [reader]}
  "/v2.1/{project}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-snapshots/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-tenant-networks":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-tenant-networks/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-volumes":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    post: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-volumes/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/os-volumes/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
    delete: {x-rule: "os_compute_api:proxy", x-roles: [any], x-until: "2.35"}
  "/v2.1/{project}/ringfort/nodes":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-hypervisors", x-roles: [admin]}
  "/v2.1/{project}/ringfort/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/node"}]
    get: {x-rule: "os_compute_api:os-services", x-roles: [admin]}
  "/v2.1/{project}/ringfort/tasks":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:os-instance-actions:list", x-roles: [reader]}
  "/v2.1/{project}/servers":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:servers:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:servers:create", x-roles: [member]}
  "/v2.1/{project}/servers/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "os_compute_api:servers:detail", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:servers:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:servers:update", x-roles: [member]}
    delete: {x-rule: "os_compute_api:servers:delete", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      x-actions:
        "addFixedIp": {x-rule: "os_compute_api:os-multinic:add", x-roles: [member], x-until: "2.43"}
        "addFloatingIp": {x-rule: "os_compute_api:os-floating-ips:add", x-roles: [member], x-until: "2.43"}
        "addSecurityGroup": {x-rule: "os_compute_api:os-security-groups:add", x-roles: [member]}
        "changePassword": {x-rule: "os_compute_api:os-admin-password", x-roles: [member]}
        "confirmResize": {x-rule: "os_compute_api:servers:confirm_resize", x-roles: [member]}
        "createBackup": {x-rule: "os_compute_api:os-create-backup", x-roles: [member]}
        "createImage": {x-rule: "os_compute_api:servers:create_image", x-roles: [member]}
        "evacuate": {x-rule: "os_compute_api:os-evacuate", x-roles: [admin]}
        "forceDelete": {x-rule: "os_compute_api:os-deferred-delete:force", x-roles: [member]}
        "lock": {x-rule: "os_compute_api:os-lock-server:lock", x-roles: [member]}
        "migrate": {x-rule: "os_compute_api:os-migrate-server:migrate", x-roles: [admin]}
        "os-getConsoleOutput": {x-rule: "os_compute_api:os-console-output", x-roles: [member]}
        "os-getSPICEConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-getSerialConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-getVNCConsole": {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        "os-migrateLive": {x-rule: "os_compute_api:os-migrate-server:migrate_live", x-roles: [admin]}
        "os-resetState": {x-rule: "os_compute_api:os-admin-actions:reset_state", x-roles: [admin]}
        "os-start": {x-rule: "os_compute_api:servers:os-start", x-roles: [member]}
        "os-stop": {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        "pause": {x-rule: "os_compute_api:servers:pause", x-roles: [member]}
        "reboot": {x-rule: "os_compute_api:servers:reboot", x-roles: [member]}
        "rebuild": {x-rule: "os_compute_api:servers:rebuild", x-roles: [member]}
        "removeFixedIp": {x-rule: "os_compute_api:os-multinic:remove", x-roles: [member], x-until: "2.43"}
        "removeFloatingIp": {x-rule: "os_compute_api:os-floating-ips:remove", x-roles: [member], x-until: "2.43"}
        "removeSecurityGroup": {x-rule: "os_compute_api:os-security-groups:remove", x-roles: [member]}
        "rescue": {x-rule: "os_compute_api:os-rescue", x-roles: [member]}
        "resize": {x-rule: "os_compute_api:servers:resize", x-roles: [member]}
        "restore": {x-rule: "os_compute_api:servers:restore", x-roles: [member]}
        "resume": {x-rule: "os_compute_api:servers:resume", x-roles: [member]}
        "revertResize": {x-rule: "os_compute_api:servers:revert_resize", x-roles: [member]}
        "shelve": {x-rule: "os_compute_api:servers:shelve", x-roles: [member]}
        "shelveOffload": {x-rule: "os_compute_api:servers:shelveOffload", x-roles: [member]}
        "suspend": {x-rule: "os_compute_api:servers:suspend", x-roles: [member]}
        "unlock": {x-rule: "os_compute_api:os-lock-server:unlock", x-roles: [member]}
        "unpause": {x-rule: "os_compute_api:servers:unpause", x-roles: [member]}
        "unrescue": {x-rule: "os_compute_api:servers:unrescue", x-roles: [member]}
        "unshelve": {x-rule: "os_compute_api:os-shelve:unshelve", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/cdroms":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-volumes-attachments:create", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/cdroms/{cdrom}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/cdrom"}]
    delete: {x-rule: "os_compute_api:os-volumes-attachments:delete", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/diagnostics":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-diagnostics", x-roles: [admin]}
  "/v2.1/{project}/servers/{id}/guest-channel":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-guest-channel", x-roles: [admin]}
  "/v2.1/{project}/servers/{id}/ips":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:ips:index", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/ips/{network}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/network"}]
    get: {x-rule: "os_compute_api:ips:show", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:server-metadata:show", x-roles: [reader]}
    post: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
    put: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "os_compute_api:server-metadata:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
    delete: {x-rule: "os_compute_api:server-metadata:update", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/migrations":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.23"}
  "/v2.1/{project}/servers/{id}/migrations/{number}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}]
    get: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.23"}
    delete: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin], x-since: "2.24"}
  "/v2.1/{project}/servers/{id}/migrations/{number}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}]
    post:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.22"
      x-actions:
        "force_complete": {x-rule: "os_compute_api:servers:migrations", x-roles: [admin]}
  "/v2.1/{project}/servers/{id}/os-backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-server-backups:create", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-instance-actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-instance-actions:list", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/os-instance-actions/{request}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/request"}]
    get: {x-rule: "os_compute_api:os-instance-actions:show", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/os-interface":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-attach-interfaces:list", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-attach-interfaces:create", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-interface/{port}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/port"}]
    get: {x-rule: "os_compute_api:os-attach-interfaces:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-attach-interfaces:delete", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-rewind-window:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-rewind-window:update", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-rollback":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-rollback", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-root-disk":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    put: {x-rule: "os_compute_api:os-root-disk:update", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-schedule-runs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-schedules:show", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-security-groups:list", x-roles: [reader]}
  "/v2.1/{project}/servers/{id}/os-server-password":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-password:show", x-roles: [reader]}
    delete: {x-rule: "os_compute_api:os-server-password:clear", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-server-snapshots:create", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-volume_attachments":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:index", x-roles: [reader]}
    post: {x-rule: "os_compute_api:os-volumes-attachments:create", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/os-volume_attachments/{volume}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/volume"}]
    get: {x-rule: "os_compute_api:os-volumes-attachments:show", x-roles: [reader]}
    put: {x-rule: "os_compute_api:os-volumes-attachments:update", x-roles: [member], x-since: "2.85", x-earlier: [{x-rule: "os_compute_api:os-volumes-attachments:swap", x-roles: [admin], x-until: "2.84"}]}
    delete: {x-rule: "os_compute_api:os-volumes-attachments:delete", x-roles: [member]}
  "/v2.1/{project}/servers/{id}/remote-consoles":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-since: "2.6"}
  "/v2.1/{project}/servers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:os-server-tags:show", x-roles: [reader], x-since: "2.26"}
    put: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
    delete: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
  "/v2.1/{project}/servers/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "os_compute_api:os-server-tags:show", x-roles: [reader], x-since: "2.26"}
    put: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
    delete: {x-rule: "os_compute_api:os-server-tags:update", x-roles: [member], x-since: "2.26"}
  "/v2.1/{project}/servers/{id}/topology":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "os_compute_api:server-topology", x-roles: [reader], x-since: "2.78"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    cdrom: {name: cdrom, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    network: {name: network, in: path, required: true, schema: {type: string}}
    node: {name: node, in: path, required: true, schema: {type: string}}
    number: {name: number, in: path, required: true, schema: {type: string}}
    point: {name: point, in: path, required: true, schema: {type: string}}
    port: {name: port, in: path, required: true, schema: {type: string}}
    power: {name: power, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    request: {name: request, in: path, required: true, schema: {type: string}}
    schedule: {name: schedule, in: path, required: true, schema: {type: string}}
    tag: {name: tag, in: path, required: true, schema: {type: string}}
    token: {name: token, in: path, required: true, schema: {type: string}}
    volume: {name: volume, in: path, required: true, schema: {type: string}}
