package import PlatformKit

/// Refusals of the compute service.
package enum ServerFault {
    /// The server, or the volume or port in question, is in the middle of another operation. A later request may succeed.
    package static let busy = FaultCode("compute.busy")
}

/// A volume of a server. It is also the request that attaches one.
package struct ServerVolumeView: StoredValue, Equatable {
    private enum CodingKeys: String, ExactKey {
        case device
        case volumeID = "volumeId"
        case deleteOnTermination = "delete_on_termination"
    }

    package let volumeID: String
    package let device: String?
    /// From microversion 2.79.
    package let deleteOnTermination: Bool?
}

/// A port of a server.
package struct ServerPortView: Decodable, Sendable {
    package let portID: String
}

/// An entry of a server's action log.
package struct ServerActionView: Decodable, Sendable {
    /// A part of its work.
    package struct Event: Decodable, Sendable {
        /// `nil` while it runs.
        package let result: String?
    }

    package let action, requestID: String
    /// Why it has failed.
    package let message: String?
    /// Lists leave them out.
    package let events: [Event]?
}

/// An availability zone of the compute service.
package struct ComputeZoneView: Decodable, Sendable {
    package let zoneName: String
}

/// A flavor, as other services see it.
package struct FlavorView: Decodable, Sendable {
    private enum CodingKeys: String, ExactKey {
        case id, name, ram, vcpus, disk
        case ephemeral = "OS-FLV-EXT-DATA:ephemeral"
    }

    package let id, name: String
    /// Memory is in MiB, and the disks in GiB.
    package let ram, vcpus, disk, ephemeral: Int
}

/// A server group, as other services see it.
package struct ServerGroupView: Decodable, Sendable {
    package let id, name: String
    package let members: [String]
}
