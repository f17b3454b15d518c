import PlatformKit

/// Nova's `vm_state`.
package enum ServerState: String, StoredValue {
    case building, active, stopped, paused, suspended, rescued, resized, error, deleted
    case shelved = "shelved_offloaded"
}

/// Nova's `task_state`.
package enum ServerTask: String, StoredValue {
    case scheduling, networking, spawning, deleting, rebooting, pausing, unpausing, suspending, resuming
    case rescuing, unrescuing, rebuilding, migrating, shelving, unshelving
    case blockDeviceMapping = "block_device_mapping"
    case poweringOff = "powering-off"
    case poweringOn = "powering-on"
    case rebootingHard = "rebooting_hard"
    case imageSnapshot = "image_snapshot"
    case imageBackup = "image_backup"
    case resizePrep = "resize_prep"
    case resizeConfirming = "resize_confirming"
    case resizeReverting = "resize_reverting"
}

/// Nova's `power_state`.
package enum ServerPower: Int, StoredValue {
    case unknown = 0
    case running = 1
    case paused = 3
    case shutDown = 4
    case crashed = 6
    case suspended = 7
}

/// One of a server's addresses.
package struct ServerAddress: StoredValue {
    package enum Kind: String, StoredValue { case fixed, floating }

    private enum CodingKeys: String, ExactKey {
        case address = "addr"
        case version
        case kind = "OS-EXT-IPS:type"
        case macAddress = "OS-EXT-IPS-MAC:mac_addr"
    }

    package let address: String
    package let version: Int
    package let kind: Kind
    package let macAddress: String

    package init(_ address: String, kind: Kind, macAddress: String) {
        self.address = address
        version = address.contains(":") ? 6 : 4
        self.kind = kind
        self.macAddress = macAddress
    }
}

/// A server, as other services see it.
package struct ServerView: Decodable, Sendable {
    /// Why it is in `ERROR`.
    package struct Failure: Decodable, Sendable {
        package let message: String
    }

    /// One of the user's volumes that it has, or is about to get.
    package struct Volume: Decodable, Sendable {
        package let id: String
        package let deleteOnTermination: Bool
    }

    /// Its size, as the flavor was when the server got it.
    package struct Flavor: Decodable, Sendable {
        package let originalName: String
        /// Memory is in MiB, and the disk in GiB.
        package let vcpus, ram, disk: Int
    }

    /// What its local root disk was made from.
    package struct Image: Decodable, Sendable {
        private enum CodingKeys: CodingKey { case id }

        /// `nil` without a local root disk, for which the API has an empty string.
        package let id: String?

        package init(from decoder: any Decoder) throws {
            let isEmpty = (try? decoder.singleValueContainer().decode(String.self)) != nil
            id = try isEmpty ? nil : decoder.container(keyedBy: CodingKeys.self).decode(String.self, forKey: .id)
        }
    }

    private enum CodingKeys: String, ExactKey {
        case id, name, status, fault, addresses, metadata, flavor, image, tags
        case state = "OS-EXT-STS:vm_state"
        case task = "OS-EXT-STS:task_state"
        case power = "OS-EXT-STS:power_state"
        case volumes = "os-extended-volumes:volumes_attached"
    }

    package let id, name: String
    /// What users see, such as `VERIFY_RESIZE`. It follows from `state` and `task`.
    package let status: String
    package let state: ServerState
    package let task: ServerTask?
    package let power: ServerPower
    package let fault: Failure?
    /// By the name of the network.
    package let addresses: [String: [ServerAddress]]
    package let metadata: [String: String]
    package let volumes: [Volume]
    package let flavor: Flavor
    package let image: Image
    package let tags: [String]

    /// Whether an operation is at work on it.
    package var isBusy: Bool { task != nil || state == .building }
    package var bootsFromVolume: Bool { image.id == nil }
}
