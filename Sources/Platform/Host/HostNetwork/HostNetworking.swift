/// What the compute service needs from the network agent of its host. Calls block and can be repeated.
package protocol HostNetworking: Sendable {
    /// Creates the tap device of a port, attaches it to the integration bridge and returns its name.
    ///
    /// The port turns `ACTIVE` once its `binding:host_id` is this host and OVN has bound it.
    func plug(port: String, mac: String, mtu: Int, isMultiqueue: Bool) throws -> String

    /// Removes the tap device of a port, if there is one.
    func unplug(port: String) throws

    /// Takes the tap device of a port down or up, if there is one.
    func setLink(port: String, isUp: Bool) throws

    /// Whether guests must compute checksums and segments themselves, as on Open vSwitch's userspace datapath.
    var needsOffloadsOff: Bool { get }

    /// Sets who handles the requests that guests send to 169.254.169.254. Until then they get 503.
    func serveMetadata(_ handler: @escaping @Sendable (MetadataRequest) -> MetadataResponse)
}

/// A guest's request to the metadata service. The agent has identified the port by its network and source address.
package struct MetadataRequest: Sendable, Codable {
    package let portID: String
    /// The port's `device_id`. Users can set it, so check that the server belongs to `projectID`.
    package let deviceID: String
    /// The owner of the port.
    package let projectID: String
    package let address: String
    package let method: String
    /// Without the query, not decoded.
    package let path: String
    package let body: [UInt8]

    package init(from port: PortIdentity, address: String, method: String, path: String, body: [UInt8]) {
        (portID, deviceID, projectID) = (port.port, port.device, port.project)
        (self.address, self.method, self.path, self.body) = (address, method, path, body)
    }
}

/// The response to a `MetadataRequest`.
package struct MetadataResponse: Sendable, Codable {
    package let status: Int
    package let contentType: String
    package let body: [UInt8]

    package init(status: Int = 200, contentType: String = "text/plain", body: [UInt8] = []) {
        self.status = status
        self.contentType = contentType
        self.body = body
    }
}
