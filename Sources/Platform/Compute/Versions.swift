import JSON
import PlatformKit

/// Version discovery. What a microversion changes is stated where the document is read or written, with
/// `Call.request` and `Call.versioned`.
enum Versions {
    static let newest = Microversion(2, 80)

    static let all = Microversions(
        of: "compute", Microversion(2, 1)...newest, [], oldHeader: "X-OpenStack-Nova-API-Version")

    static var routes: [Route] {
        [
            Route("GET", "/", .open) { Reply(200, ["versions": [version($0)]]) },
            Route("GET", "/v2.1", .open) { call in
                let type: JSONValue = [
                    "base": "application/json", "type": "application/vnd.openstack.compute+json;version=2.1",
                ]
                return Reply(200, ["version": version(call) + ["media-types": [type]]])
            },
        ]
    }

    static var extensionRoutes: [Route] {
        [
            Route("GET", "/extensions", .anybody("os_compute_api:extensions")) { _ in
                Reply(200, ["extensions": .array(extensions.map(view))])
            },
            Route("GET", "/extensions/{id}", .anybody("os_compute_api:extensions")) { call in
                guard extensions.contains(call["id"]) else { throw Fault.notFound("Extension", call["id"]) }
                return Reply(200, ["extension": view(call["id"])])
            },
        ]
    }

    private static func version(_ call: Call) -> JSONValue {
        [
            "id": "v2.1", "status": "CURRENT", "version": .string("\(newest)"), "min_version": "2.1",
            "updated": "2013-07-23T11:33:21Z", "links": [["rel": "self", "href": .string("\(call.base)/v2.1/")]],
        ]
    }

    private static func view(_ alias: String) -> JSONValue {
        [
            "alias": .string(alias), "name": .string(alias), "description": "", "links": [],
            "namespace": "http://docs.openstack.org/compute/ext/fake_xml", "updated": "2014-12-03T00:00:00Z",
        ]
    }

    private static let extensions = """
        OS-DCF OS-EXT-AZ OS-EXT-IPS OS-EXT-IPS-MAC OS-EXT-SRV-ATTR OS-EXT-STS OS-FLV-DISABLED OS-FLV-EXT-DATA \
        OS-SCH-HNT OS-SRV-USG os-admin-actions os-aggregates os-attach-interfaces os-availability-zone \
        os-block-device-mapping-v2-boot os-config-drive os-console-output os-consoles os-create-backup \
        os-deferred-delete os-evacuate os-extended-volumes os-flavor-access os-flavor-extra-specs os-flavor-manage \
        os-flavor-rxtx os-flavor-swap os-hypervisors os-instance-actions os-keypairs os-lock-server \
        os-migrate-server os-migrations os-multiple-create os-pause-server os-quota-class-sets os-quota-sets \
        os-rescue os-security-groups os-server-diagnostics os-server-external-events os-server-group-quotas \
        os-server-groups os-server-password os-server-start-stop os-services os-shelve os-simple-tenant-usage \
        os-suspend-server os-used-limits os-user-data os-user-quotas os-volumes
        """.split(separator: " ").map(String.init)
}
