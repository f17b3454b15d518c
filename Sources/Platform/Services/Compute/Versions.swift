import JSON
import PlatformKit

/// Version discovery. What a microversion changes is stated where the document is read or written, with
/// `Call.request` and `Call.versioned`.
enum Versions {
    static let newest = Microversion(2, 96)

    static let all = Microversions(
        of: "compute", Microversion(2, 1)...newest, [], oldHeader: "X-OpenStack-Nova-API-Version")

    static var routes: [Route] {
        [Route("GET", "/", .open) { Reply(200, ["versions": [version("v2", $0), version("v2.1", $0)]]) }]
            + ["v2", "v2.1"].map { path in
                Route("GET", "/\(path)", .open) { call in
                    let type = "application/vnd.openstack.compute+json;version=\(path.dropFirst())"
                    return Reply(
                        200,
                        [
                            "version": version(path, call) + [
                                "media-types": [["base": "application/json", "type": type.stored]]
                            ]
                        ])
                }
            }
    }

    /// Version 2.0 is the same as microversion 2.1.
    static func resolve(_ path: [String]) -> [String] {
        path.count > 1 && path[0] == "v2" ? ["v2.1"] + path.dropFirst() : path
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

    private static func version(_ path: String, _ call: Call) -> JSONValue {
        let old: JSONValue = ["id": "v2.0", "status": "SUPPORTED", "version": "", "min_version": ""]
        let new: JSONValue = ["id": "v2.1", "status": "CURRENT", "version": .string("\(newest)"), "min_version": "2.1"]
        let link: JSONValue = ["rel": "self", "href": .string("\(call.base)/\(path)/")]
        return (path == "v2" ? old : new) + ["updated": "2013-07-23T11:33:21Z", "links": [link]]
    }

    private static func view(_ alias: String) -> JSONValue {
        let name = alias.split(separator: "-").dropFirst().map { $0.prefix(1).uppercased() + String($0.dropFirst()) }
            .joined()
        return [
            "alias": .string(alias), "name": .string(name), "description": "", "links": [],
            "namespace": "http://docs.openstack.org/compute/ext/fake_xml", "updated": "2014-12-03T00:00:00Z",
        ]
    }

    private static let extensions = """
        OS-DCF OS-EXT-AZ OS-EXT-IPS OS-EXT-IPS-MAC OS-EXT-SRV-ATTR OS-EXT-STS OS-FLV-DISABLED OS-FLV-EXT-DATA \
        OS-SCH-HNT OS-SRV-USG os-admin-actions os-aggregates os-attach-interfaces os-availability-zone \
        os-block-device-mapping-v2-boot os-config-drive os-console-output os-consoles os-create-backup \
        os-deferred-delete os-evacuate os-extended-volumes os-flavor-access os-flavor-extra-specs os-flavor-manage \
        os-flavor-rxtx os-flavor-swap os-hosts os-hypervisors os-instance-actions os-keypairs os-lock-server \
        os-migrate-server os-migrations os-multiple-create os-pause-server os-quota-class-sets os-quota-sets \
        os-rescue os-security-groups os-server-diagnostics os-server-external-events os-server-group-quotas \
        os-server-groups os-server-password os-server-start-stop os-services os-shelve os-simple-tenant-usage \
        os-suspend-server os-used-limits os-user-data os-user-quotas os-volumes
        """.split(separator: " ").map(String.init)
}
