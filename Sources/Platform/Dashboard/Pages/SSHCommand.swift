import JSON
import PlatformKit

/// The command that logs in to a server.
struct SSHCommand {
    let page: Page
    let server: JSONValue

    /// The default users of cloud images whose name is not that of the distribution.
    private static let users = ["centos": "cloud-user", "rhel": "cloud-user"]
    private static let distributions: Set = [
        "debian", "ubuntu", "fedora", "almalinux", "alpine", "rocky", "arch", "cirros",
    ]

    /// `nil` while the server has no address.
    var view: View? {
        let addresses = server.at(["addresses", "*"]).elements
        let floating = addresses.first { $0["OS-EXT-IPS:type"]?.string == "floating" }
        let chosen = floating ?? addresses.first { $0["version"]?.integer == 4 } ?? addresses.first
        guard let address = chosen?["addr"]?.string else { return nil }
        let user = user
        let form = Address.of("servers", [("action", "floating-ip"), ("id", server["id"]?.string)])
        return [
            "template": "ssh", "command": "ssh \(user ?? "root")@\(address)", "isUserUnknown": user == nil,
            "key": server["key_name"]?.string, "isFixed": floating == nil,
            "addAddress": floating == nil && page.scope["$member"].isTrue && page.has("network") ? form : nil,
        ]
    }

    /// As `ringfort launch` has noted it, or as the image says. The name may come from another project's image and
    /// is pasted into a shell, so only a plain one counts.
    private var user: String? {
        guard let name = server.at(["metadata", "ringfort_login"]).string ?? userOfImage else { return nil }
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        return isPlain && 1...64 ~= name.count && name.first != "-" ? name : nil
    }

    private var userOfImage: String? {
        let image = imageProperties
        let distribution = image.at(["os_distro"]).plain
        return image["os_admin_user"]?.string
            ?? (Self.distributions.contains(distribution) ? distribution : Self.users[distribution])
    }

    /// A server that boots from a volume has no image, but the volume remembers it.
    private var imageProperties: JSONValue {
        if let id = server.at(["image", "id"]).string {
            return (try? page.api.json("GET", "/image/v2/images/\(RequestTarget.encoded(id))")) ?? JSONValue.null
        }
        for id in server.at(["os-extended-volumes:volumes_attached", "id"]).elements {
            let response = try? page.api.json("GET", "/volume/v3/volumes/\(RequestTarget.encoded(id.plain))")
            if let image = response?.at(["volume", "volume_image_metadata"]), !image.isEmpty { return image }
        }
        return .null
    }
}
