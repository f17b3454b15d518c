# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort volume API, version: "3.70"}
servers: [{url: /volume}]
security: [{token: []}]
x-microversions: {min: "3.0", max: "3.70"}
paths:
  "/":
    get: {security: []}
  "/v3":
    get: {security: []}
  "/v3/attachments":
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
    post: {x-rule: "volume:attachment_create", x-roles: [member], x-since: "3.27"}
  "/v3/attachments/detail":
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
  "/v3/attachments/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
    put: {x-rule: "volume:attachment_update", x-roles: [member], x-since: "3.27"}
    delete: {x-rule: "volume:attachment_delete", x-roles: [member], x-since: "3.27"}
  "/v3/attachments/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      x-actions:
        "os-complete": {x-rule: "volume:attachment_complete", x-roles: [member], x-since: "3.44"}
  "/v3/backups":
    get: {x-rule: "backup:get_all", x-roles: [reader]}
    post: {x-rule: "backup:create", x-roles: [member]}
  "/v3/backups/detail":
    get: {x-rule: "backup:get_all", x-roles: [reader]}
  "/v3/backups/import_record":
    post: {x-rule: "backup:backup-import", x-roles: [admin]}
  "/v3/backups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "backup:get", x-roles: [reader]}
    put: {x-rule: "backup:update", x-roles: [member], x-since: "3.9"}
    delete: {x-rule: "backup:delete", x-roles: [member]}
  "/v3/backups/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "backup:get"
      x-roles: [reader]
      x-actions:
        "os-force_delete": {x-rule: "volume_extension:backup_admin_actions:force_delete", x-roles: [admin]}
        "os-reset_status": {x-rule: "volume_extension:backup_admin_actions:reset_status", x-roles: [admin]}
  "/v3/backups/{id}/export_record":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "backup:export-import", x-roles: [admin]}
  "/v3/backups/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "backup:restore", x-roles: [member]}
  "/v3/capabilities/{host}":
    parameters: [{$ref: "#/components/parameters/host"}]
    get: {x-rule: "volume_extension:capabilities", x-roles: [admin]}
  "/v3/default-types":
    get: {x-rule: "volume_extension:default_set_or_update", x-roles: [admin], x-since: "3.62"}
  "/v3/default-types/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:default_set_or_update", x-roles: [admin], x-since: "3.62"}
    put: {x-rule: "volume_extension:default_set_or_update", x-roles: [admin], x-since: "3.62"}
    delete: {x-rule: "volume_extension:default_set_or_update", x-roles: [admin], x-since: "3.62"}
  "/v3/extensions":
    get: {x-rule: "volume:extensions", x-roles: [any]}
  "/v3/limits":
    get: {x-rule: "limits_extension:used_limits", x-roles: [reader]}
  "/v3/messages":
    get: {x-rule: "message:get_all", x-roles: [reader], x-since: "3.3"}
  "/v3/messages/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "message:get", x-roles: [reader], x-since: "3.3"}
    delete: {x-rule: "message:delete", x-roles: [member], x-since: "3.3"}
  "/v3/os-availability-zone":
    get: {x-rule: "volume_extension:availability_zones", x-roles: [reader]}
  "/v3/os-backup-targets":
    get: {x-rule: "backup:get_all", x-roles: [reader]}
  "/v3/os-hosts":
    get: {x-rule: "volume_extension:hosts", x-roles: [admin]}
  "/v3/os-hosts/{host}":
    parameters: [{$ref: "#/components/parameters/host"}]
    get: {x-rule: "volume_extension:hosts", x-roles: [admin]}
  "/v3/os-quota-class-sets/default":
    get: {x-rule: "volume_extension:quota_classes", x-roles: [admin]}
    put: {x-rule: "volume_extension:quota_classes", x-roles: [admin]}
  "/v3/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:quotas:show", x-roles: [admin]}
    put: {x-rule: "volume_extension:quotas:update", x-roles: [admin]}
    delete: {x-rule: "volume_extension:quotas:update", x-roles: [admin]}
  "/v3/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:quotas:show", x-roles: [admin]}
  "/v3/os-services":
    get: {x-rule: "volume_extension:services:index", x-roles: [admin]}
  "/v3/os-services/disable":
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/os-services/disable-log-reason":
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/os-services/enable":
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/os-services/freeze":
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/os-services/thaw":
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/os-volume-transfer":
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader]}
    post: {x-rule: "volume:create_transfer", x-roles: [member]}
  "/v3/os-volume-transfer/detail":
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader]}
  "/v3/os-volume-transfer/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_transfer", x-roles: [reader]}
    delete: {x-rule: "volume:delete_transfer", x-roles: [member]}
  "/v3/os-volume-transfer/{id}/accept":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:accept_transfer", x-roles: [member]}
  "/v3/qos-specs":
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    post: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    put: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}/associate":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}/associations":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}/delete_keys":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}/disassociate":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/qos-specs/{id}/disassociate_all":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/resource_filters":
    get: {x-rule: "volume:resource_filters", x-roles: [reader], x-since: "3.33"}
  "/v3/restore_points":
    get: {x-rule: "volume:get_restore_points", x-roles: [admin]}
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/import":
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_restore_points", x-roles: [admin]}
    delete: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}/abandon":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}/complete":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}/take":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/restore_points/{id}/verify":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/scheduler-stats/get_pools":
    get: {x-rule: "scheduler_extension:scheduler_stats:get_pools", x-roles: [admin]}
  "/v3/servers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    delete: {x-rule: "volume:change_restore_points", x-roles: [admin]}
  "/v3/servers/{id}/rewind_window":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:rewind_window", x-roles: [admin]}
    put: {x-rule: "volume:rewind_window", x-roles: [admin]}
  "/v3/snapshots":
    get: {x-rule: "volume:get_all_snapshots", x-roles: [reader]}
    post: {x-rule: "volume:create_snapshot", x-roles: [member]}
  "/v3/snapshots/detail":
    get: {x-rule: "volume:get_all_snapshots", x-roles: [reader]}
  "/v3/snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_snapshot", x-roles: [reader]}
    put: {x-rule: "volume:update_snapshot", x-roles: [member]}
    delete: {x-rule: "volume:delete_snapshot", x-roles: [member]}
  "/v3/snapshots/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      x-actions:
        "os-force_delete": {x-rule: "volume_extension:snapshot_admin_actions:force_delete", x-roles: [admin]}
        "os-reset_status": {x-rule: "volume_extension:snapshot_admin_actions:reset_status", x-roles: [admin]}
        "os-update_snapshot_status": {x-rule: "snapshot_extension:update_snapshot_status", x-roles: [member]}
  "/v3/snapshots/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_snapshot_metadata", x-roles: [reader]}
    post: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
    put: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
  "/v3/snapshots/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume:get_snapshot_metadata", x-roles: [reader]}
    put: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
    delete: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
  "/v3/types":
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/types/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    put: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/types/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      x-actions:
        "addProjectAccess": {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
        "removeProjectAccess": {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
  "/v3/types/{id}/encryption":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/types/{id}/extra_specs":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/types/{id}/extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    put: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/types/{id}/os-volume-type-access":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
  "/v3/volume-transfers":
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader], x-since: "3.55"}
    post: {x-rule: "volume:create_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/volume-transfers/detail":
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader], x-since: "3.55"}
  "/v3/volume-transfers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_transfer", x-roles: [reader], x-since: "3.55"}
    delete: {x-rule: "volume:delete_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/volume-transfers/{id}/accept":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:accept_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/volumes":
    get: {x-rule: "volume:get_all", x-roles: [reader]}
    post: {x-rule: "volume:create", x-roles: [member]}
  "/v3/volumes/detail":
    get: {x-rule: "volume:get_all", x-roles: [reader]}
  "/v3/volumes/summary":
    get: {x-rule: "volume:get_all", x-roles: [reader], x-since: "3.12"}
  "/v3/volumes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get", x-roles: [reader]}
    put: {x-rule: "volume:update", x-roles: [member]}
    delete: {x-rule: "volume:delete", x-roles: [member]}
  "/v3/volumes/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:get"
      x-roles: [reader]
      x-actions:
        "os-attach": {x-rule: "volume_extension:volume_actions:attach", x-roles: [member]}
        "os-begin_detaching": {x-rule: "volume_extension:volume_actions:begin_detaching", x-roles: [member]}
        "os-detach": {x-rule: "volume_extension:volume_actions:detach", x-roles: [member]}
        "os-extend": {x-rule: "volume:extend", x-roles: [member]}
        "os-force_delete": {x-rule: "volume_extension:volume_admin_actions:force_delete", x-roles: [admin]}
        "os-force_detach": {x-rule: "volume_extension:volume_admin_actions:force_detach", x-roles: [admin]}
        "os-initialize_connection": {x-rule: "volume_extension:volume_actions:initialize_connection", x-roles: [member]}
        "os-reimage": {x-rule: "volume:reimage", x-roles: [member], x-since: "3.68"}
        "os-reserve": {x-rule: "volume_extension:volume_actions:reserve", x-roles: [member]}
        "os-reset_status": {x-rule: "volume_extension:volume_admin_actions:reset_status", x-roles: [admin]}
        "os-retype": {x-rule: "volume:retype", x-roles: [member]}
        "os-roll_detaching": {x-rule: "volume_extension:volume_actions:roll_detaching", x-roles: [member]}
        "os-set_bootable": {x-rule: "volume:update", x-roles: [member]}
        "os-set_image_metadata": {x-rule: "volume_extension:volume_image_metadata:set", x-roles: [member]}
        "os-show_image_metadata": {x-rule: "volume_extension:volume_image_metadata:show", x-roles: [reader]}
        "os-terminate_connection": {x-rule: "volume_extension:volume_actions:terminate_connection", x-roles: [member]}
        "os-unreserve": {x-rule: "volume_extension:volume_actions:unreserve", x-roles: [member]}
        "os-unset_image_metadata": {x-rule: "volume_extension:volume_image_metadata:remove", x-roles: [member]}
        "os-update_readonly_flag": {x-rule: "volume:update_readonly_flag", x-roles: [member]}
        "os-volume_upload_image": {x-rule: "volume_extension:volume_actions:upload_image", x-roles: [member]}
        "revert": {x-rule: "volume:revert_to_snapshot", x-roles: [member], x-since: "3.40"}
  "/v3/volumes/{id}/exchange":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "volume:exchange", x-roles: [admin]}
  "/v3/volumes/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_volume_metadata", x-roles: [reader]}
    post: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
    put: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
  "/v3/volumes/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume:get_volume_metadata", x-roles: [reader]}
    put: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
    delete: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
  "/v3/volumes/{id}/os-rewind":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:create", x-roles: [member]}
  "/v3/volumes/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get", x-roles: [reader]}
  "/v3/{project}/attachments":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
    post: {x-rule: "volume:attachment_create", x-roles: [member], x-since: "3.27"}
  "/v3/{project}/attachments/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
  "/v3/{project}/attachments/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:attachment_get", x-roles: [reader], x-since: "3.27"}
    put: {x-rule: "volume:attachment_update", x-roles: [member], x-since: "3.27"}
    delete: {x-rule: "volume:attachment_delete", x-roles: [member], x-since: "3.27"}
  "/v3/{project}/attachments/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      x-actions:
        "os-complete": {x-rule: "volume:attachment_complete", x-roles: [member], x-since: "3.44"}
  "/v3/{project}/backups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "backup:get_all", x-roles: [reader]}
    post: {x-rule: "backup:create", x-roles: [member]}
  "/v3/{project}/backups/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "backup:get_all", x-roles: [reader]}
  "/v3/{project}/backups/import_record":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "backup:backup-import", x-roles: [admin]}
  "/v3/{project}/backups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "backup:get", x-roles: [reader]}
    put: {x-rule: "backup:update", x-roles: [member], x-since: "3.9"}
    delete: {x-rule: "backup:delete", x-roles: [member]}
  "/v3/{project}/backups/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "backup:get"
      x-roles: [reader]
      x-actions:
        "os-force_delete": {x-rule: "volume_extension:backup_admin_actions:force_delete", x-roles: [admin]}
        "os-reset_status": {x-rule: "volume_extension:backup_admin_actions:reset_status", x-roles: [admin]}
  "/v3/{project}/backups/{id}/export_record":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "backup:export-import", x-roles: [admin]}
  "/v3/{project}/backups/{id}/restore":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "backup:restore", x-roles: [member]}
  "/v3/{project}/capabilities/{host}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/host"}]
    get: {x-rule: "volume_extension:capabilities", x-roles: [admin]}
  "/v3/{project}/extensions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:extensions", x-roles: [any]}
  "/v3/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "limits_extension:used_limits", x-roles: [reader]}
  "/v3/{project}/messages":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "message:get_all", x-roles: [reader], x-since: "3.3"}
  "/v3/{project}/messages/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "message:get", x-roles: [reader], x-since: "3.3"}
    delete: {x-rule: "message:delete", x-roles: [member], x-since: "3.3"}
  "/v3/{project}/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:availability_zones", x-roles: [reader]}
  "/v3/{project}/os-backup-targets":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "backup:get_all", x-roles: [reader]}
  "/v3/{project}/os-hosts":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:hosts", x-roles: [admin]}
  "/v3/{project}/os-hosts/{host}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/host"}]
    get: {x-rule: "volume_extension:hosts", x-roles: [admin]}
  "/v3/{project}/os-quota-class-sets/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:quota_classes", x-roles: [admin]}
    put: {x-rule: "volume_extension:quota_classes", x-roles: [admin]}
  "/v3/{project}/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:quotas:show", x-roles: [admin]}
    put: {x-rule: "volume_extension:quotas:update", x-roles: [admin]}
    delete: {x-rule: "volume_extension:quotas:update", x-roles: [admin]}
  "/v3/{project}/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:quotas:show", x-roles: [admin]}
  "/v3/{project}/os-services":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:services:index", x-roles: [admin]}
  "/v3/{project}/os-services/disable":
    parameters: [{$ref: "#/components/parameters/project"}]
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/{project}/os-services/disable-log-reason":
    parameters: [{$ref: "#/components/parameters/project"}]
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/{project}/os-services/enable":
    parameters: [{$ref: "#/components/parameters/project"}]
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/{project}/os-services/freeze":
    parameters: [{$ref: "#/components/parameters/project"}]
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/{project}/os-services/thaw":
    parameters: [{$ref: "#/components/parameters/project"}]
    put: {x-rule: "volume_extension:services:update", x-roles: [admin]}
  "/v3/{project}/os-volume-transfer":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader]}
    post: {x-rule: "volume:create_transfer", x-roles: [member]}
  "/v3/{project}/os-volume-transfer/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader]}
  "/v3/{project}/os-volume-transfer/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_transfer", x-roles: [reader]}
    delete: {x-rule: "volume:delete_transfer", x-roles: [member]}
  "/v3/{project}/os-volume-transfer/{id}/accept":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:accept_transfer", x-roles: [member]}
  "/v3/{project}/qos-specs":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    post: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    put: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}/associate":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}/associations":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}/delete_keys":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    put: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}/disassociate":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/qos-specs/{id}/disassociate_all":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:qos_specs_manage", x-roles: [admin]}
  "/v3/{project}/resource_filters":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:resource_filters", x-roles: [reader], x-since: "3.33"}
  "/v3/{project}/scheduler-stats/get_pools":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "scheduler_extension:scheduler_stats:get_pools", x-roles: [admin]}
  "/v3/{project}/snapshots":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_snapshots", x-roles: [reader]}
    post: {x-rule: "volume:create_snapshot", x-roles: [member]}
  "/v3/{project}/snapshots/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_snapshots", x-roles: [reader]}
  "/v3/{project}/snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_snapshot", x-roles: [reader]}
    put: {x-rule: "volume:update_snapshot", x-roles: [member]}
    delete: {x-rule: "volume:delete_snapshot", x-roles: [member]}
  "/v3/{project}/snapshots/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      x-actions:
        "os-force_delete": {x-rule: "volume_extension:snapshot_admin_actions:force_delete", x-roles: [admin]}
        "os-reset_status": {x-rule: "volume_extension:snapshot_admin_actions:reset_status", x-roles: [admin]}
        "os-update_snapshot_status": {x-rule: "snapshot_extension:update_snapshot_status", x-roles: [member]}
  "/v3/{project}/snapshots/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_snapshot_metadata", x-roles: [reader]}
    post: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
    put: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
  "/v3/{project}/snapshots/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume:get_snapshot_metadata", x-roles: [reader]}
    put: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
    delete: {x-rule: "volume:update_snapshot_metadata", x-roles: [member]}
  "/v3/{project}/types":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/{project}/types/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    put: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/{project}/types/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      x-actions:
        "addProjectAccess": {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
        "removeProjectAccess": {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
  "/v3/{project}/types/{id}/encryption":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/{project}/types/{id}/extra_specs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    post: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/{project}/types/{id}/extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume_extension:type_get", x-roles: [reader]}
    put: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
    delete: {x-rule: "volume_extension:types_manage", x-roles: [admin]}
  "/v3/{project}/types/{id}/os-volume-type-access":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
  "/v3/{project}/volume-transfers":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader], x-since: "3.55"}
    post: {x-rule: "volume:create_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/{project}/volume-transfers/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all_transfers", x-roles: [reader], x-since: "3.55"}
  "/v3/{project}/volume-transfers/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_transfer", x-roles: [reader], x-since: "3.55"}
    delete: {x-rule: "volume:delete_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/{project}/volume-transfers/{id}/accept":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:accept_transfer", x-roles: [member], x-since: "3.55"}
  "/v3/{project}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all", x-roles: [reader]}
    post: {x-rule: "volume:create", x-roles: [member]}
  "/v3/{project}/volumes/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all", x-roles: [reader]}
  "/v3/{project}/volumes/summary":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "volume:get_all", x-roles: [reader], x-since: "3.12"}
  "/v3/{project}/volumes/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get", x-roles: [reader]}
    put: {x-rule: "volume:update", x-roles: [member]}
    delete: {x-rule: "volume:delete", x-roles: [member]}
  "/v3/{project}/volumes/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "volume:get"
      x-roles: [reader]
      x-actions:
        "os-attach": {x-rule: "volume_extension:volume_actions:attach", x-roles: [member]}
        "os-begin_detaching": {x-rule: "volume_extension:volume_actions:begin_detaching", x-roles: [member]}
        "os-detach": {x-rule: "volume_extension:volume_actions:detach", x-roles: [member]}
        "os-extend": {x-rule: "volume:extend", x-roles: [member]}
        "os-force_delete": {x-rule: "volume_extension:volume_admin_actions:force_delete", x-roles: [admin]}
        "os-force_detach": {x-rule: "volume_extension:volume_admin_actions:force_detach", x-roles: [admin]}
        "os-initialize_connection": {x-rule: "volume_extension:volume_actions:initialize_connection", x-roles: [member]}
        "os-reimage": {x-rule: "volume:reimage", x-roles: [member], x-since: "3.68"}
        "os-reserve": {x-rule: "volume_extension:volume_actions:reserve", x-roles: [member]}
        "os-reset_status": {x-rule: "volume_extension:volume_admin_actions:reset_status", x-roles: [admin]}
        "os-retype": {x-rule: "volume:retype", x-roles: [member]}
        "os-roll_detaching": {x-rule: "volume_extension:volume_actions:roll_detaching", x-roles: [member]}
        "os-set_bootable": {x-rule: "volume:update", x-roles: [member]}
        "os-set_image_metadata": {x-rule: "volume_extension:volume_image_metadata:set", x-roles: [member]}
        "os-show_image_metadata": {x-rule: "volume_extension:volume_image_metadata:show", x-roles: [reader]}
        "os-terminate_connection": {x-rule: "volume_extension:volume_actions:terminate_connection", x-roles: [member]}
        "os-unreserve": {x-rule: "volume_extension:volume_actions:unreserve", x-roles: [member]}
        "os-unset_image_metadata": {x-rule: "volume_extension:volume_image_metadata:remove", x-roles: [member]}
        "os-update_readonly_flag": {x-rule: "volume:update_readonly_flag", x-roles: [member]}
        "os-volume_upload_image": {x-rule: "volume_extension:volume_actions:upload_image", x-roles: [member]}
        "revert": {x-rule: "volume:revert_to_snapshot", x-roles: [member], x-since: "3.40"}
  "/v3/{project}/volumes/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get_volume_metadata", x-roles: [reader]}
    post: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
    put: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
  "/v3/{project}/volumes/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "volume:get_volume_metadata", x-roles: [reader]}
    put: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
    delete: {x-rule: "volume:update_volume_metadata", x-roles: [member]}
  "/v3/{project}/volumes/{id}/os-rewind":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "volume:create", x-roles: [member]}
  "/v3/{project}/volumes/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "volume:get", x-roles: [reader]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    host: {name: host, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
