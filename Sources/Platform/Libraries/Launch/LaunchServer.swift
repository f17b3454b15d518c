import Addressing
import Login
import PlatformKit
package import ServiceAPI

/// What `ringfort launch` was asked for. What is `nil` gets a default.
package struct LaunchRequest {
    /// A catalog name, an image's name or id, a file or a URL.
    package let image: String
    package var name: String?
    package var flavor: String?
    /// Instead of a flavor.
    package var size: ServerSize?
    /// The firmware, the bus and the MAC address.
    package var hardware = ServerHardwareRequest()
    /// Whether to return the screen instead of waiting for SSH. An ISO image always does.
    package var opensScreen = false
    /// The path of a file for cloud-init, or `-`.
    package var userData: String?
    /// With a count, the servers' names end in `-1`, `-2` and so on.
    package var count: Int?
    /// The path of a public key.
    package var key: String?
    package var user: String?
    package var network: String?
    /// Instead of a network: the hosts' LAN.
    package var isBridged = false
    /// Of a file or a URL.
    package var checksum: String?
    package var format: String?
    /// How long to wait for the server and its SSH. Getting the image does not count.
    package let timeout: Duration

    package init(image: String, timeout: Duration) {
        self.image = image
        self.timeout = timeout
    }
}

/// A running server. Its SSH port answers, unless its network has no router or it has a `screenURL`.
package struct LaunchedServer {
    package let id: String
    package let name: String
    /// Empty if a bridged server that leads to its screen has none yet.
    package let address: String
    package let user: String
    package let identityFile: String?
    package var screenURL: String?

    /// The words of the command that logs in. The host key is remembered under the server's id, because a later server
    /// may get the same address.
    package var sshCommand: [String] {
        let identity = identityFile.map { ["-i", $0] } ?? []
        let options = ["-o", "StrictHostKeyChecking=accept-new", "-o", "HostKeyAlias=\(id)"]
        return ["ssh"] + identity + options + ["\(user)@\(address)"]
    }
}

/// Takes an image to a server that the user can log in to, through the public APIs.
///
/// Every step looks for its resource before it creates one, so an interrupted run can be repeated. All input is checked
/// before the first change.
package struct LaunchServer {
    /// What the request names, found and checked.
    private struct Inputs {
        let key: SSHKey?
        let userData: UserData?
        let flavor: FlavorView?
        let image: ImageChoice
    }

    /// A server that exists, but may not run yet.
    private typealias Pending = (server: ServerView, key: SSHKey)

    private let request: LaunchRequest
    private let session: CloudSession
    private let log: ProgressLog
    private var compute: LaunchCompute { LaunchCompute(session: session, log: log) }
    private var flavors: FlavorChoice { FlavorChoice(session: session, log: log) }
    private var networking: LaunchNetwork { LaunchNetwork(session: session, log: log) }

    /// The server's metadata, by which a later run recognizes it.
    static let imageKey = "ringfort_launch"
    static let userKey = "ringfort_login"
    private static let sizeKey = "ringfort_size"
    private static let hardwareKey = "ringfort_hardware"
    private static let userDataKey = "ringfort_user_data"
    private static let maxCount = 100
    private static let maxNameLength = 255
    private static let statusInterval = Duration.seconds(5)

    package init(_ request: LaunchRequest, _ session: CloudSession, log: ProgressLog) {
        self.request = request
        self.session = session
        self.log = log
    }

    /// Returns the servers in the order of their numbers. All are created before the first is waited for.
    package func run() throws -> [LaunchedServer] {
        if let user = request.user { try Self.check(user: user) }
        guard (1...Self.maxCount).contains(request.count ?? 1) else {
            throw LaunchError("--count takes 1 to \(Self.maxCount)")
        }
        if let text = request.hardware.macAddress {
            guard MACAddress(text)?.isUnicast == true else {
                throw LaunchError("--mac takes a unicast address, such as bc:24:11:5e:00:01")
            }
            guard request.count ?? 1 == 1 else { throw LaunchError("several servers cannot share one --mac") }
        }
        let inputs = try Inputs(
            key: request.key.map { try SSHKey.read($0) } ?? SSHKey.find(for: InvokingUser()),
            userData: request.userData.map { try UserData(path: $0, log: log) },
            flavor: request.flavor.map(flavors.flavor(named:)),
            image: ImageChoice(request.image, checksum: request.checksum, format: request.format, session, log: log))
        let names = try names(from: request.name ?? inputs.image.name)
        var pending: [String: Pending] = [:]
        for name in names { pending[name] = try earlierServer(named: name).map { ($0, try resume($0, inputs)) } }
        let missing = names.filter { pending[$0] == nil }
        if !missing.isEmpty { pending.merge(zip(missing, try create(missing, inputs))) { $1 } }
        let deadline = ContinuousClock.now + request.timeout
        let opensScreen = request.opensScreen || inputs.image.isISO
        return try names.compactMap { pending[$0] }.map {
            try finish($0.server, $0.key, opensScreen: opensScreen, deadline: deadline)
        }
    }

    private func names(from name: String) throws -> [String] {
        let suffixes = request.count.map { count in (1...count).map { "-\($0)" } } ?? [""]
        let maxLength = Self.maxNameLength - suffixes[suffixes.count - 1].count
        guard (1...maxLength).contains(name.unicodeScalars.count), name.first != " ", name.last != " ",
            name == name.printable
        else { throw LaunchError("--name takes 1 to \(maxLength) printable characters, without spaces at its ends") }
        return suffixes.map { name + $0 }
    }

    private func finish(_ server: ServerView, _ key: SSHKey, opensScreen: Bool, deadline: ContinuousClock.Instant)
        throws
        -> LaunchedServer
    {
        let user = request.user ?? server.metadata[Self.userKey] ?? "root"
        try Self.check(user: user)
        try compute.activate(server.id, deadline: deadline)
        if !opensScreen { try networking.awaitLease(of: server.id, deadline: deadline) }
        let floating = try ServerAddressing(of: server, session, log: log).ensureFloatingIP()
        let own = try floating == nil ? networking.ownAddress(of: server.id) : nil
        let address = floating ?? own?.text ?? ""
        var launched = LaunchedServer(
            id: server.id.text, name: server.name, address: address, user: user, identityFile: key.identityFile)
        if opensScreen {
            launched.screenURL = try session.screenURL(of: server.id)
            log.step(
                "Open the screen within ten minutes. For a new link: ringfort server console --screen \(server.id)")
        } else if address.isEmpty {
            throw LaunchError("the server has no IPv4 address")
        } else if own?.isPrivate == true {
            // From here, another machine may answer at that address.
            log.step("The network has no router, so SSH was not checked. Run the command on a server of that network")
        } else {
            try waitForSSH(of: server, at: address, deadline: deadline)
        }
        return launched
    }

    private func earlierServer(named name: String) throws -> ServerView? {
        guard let server = try compute.server(named: name) else { return nil }
        guard server.task == .deleting else { return server }
        try compute.waitUntilDeleted(server.id, deadline: .now + request.timeout)
        return nil
    }

    /// Returns the server's key. Throws unless an earlier run has created the server for the same request.
    private func resume(_ server: ServerView, _ inputs: Inputs) throws -> SSHKey {
        let choice = inputs.image
        func conflict(_ difference: String) -> LaunchError {
            LaunchError("a server named \(server.name) exists, \(difference); choose another --name")
        }
        let hasImage = choice.existingID.map { server.imageID?.text == $0 } == true
        guard let identity = server.metadata[Self.imageKey], identity == choice.identity || hasImage else {
            throw conflict("but was not launched from \(choice.name) by this command")
        }
        if let flavor = inputs.flavor, server.flavor.originalName != flavor.name {
            throw conflict("with another flavor")
        }
        if let size = request.size, server.metadata[Self.sizeKey] != size.description {
            throw conflict("with other sizes")
        }
        if let hardware = request.hardware.summary, server.metadata[Self.hardwareKey] != hardware {
            throw conflict("with another firmware, bus or MAC address")
        }
        if let data = inputs.userData, server.metadata[Self.userDataKey] != data.digest {
            throw conflict("with other user data")
        }
        if request.isBridged, server.status != "BUILD", try !networking.isBridged(server.id) {
            throw conflict("but is not on the LAN")
        }
        guard let key = inputs.key, let pair = server.keyName, try compute.keyPairs(with: key).contains(pair) else {
            throw conflict("with another SSH key")
        }
        log.step("The server \(server.name) exists; pass --name to launch another")
        return key
    }

    private func create(_ names: [String], _ inputs: Inputs) throws -> [Pending] {
        let lan = request.isBridged ? BridgedNetwork(session: session, log: log) : nil
        let knownNetwork = try request.isBridged ? lan?.find() : networking.find(request.network)
        let image = try inputs.image.image(session, log: log)
        var hardware = request.hardware
        let flavor: FlavorView
        if let named = inputs.flavor {
            flavor = named
        } else {
            let chosen = try flavors.flavor(for: image, size: request.size)
            flavor = chosen.flavor
            hardware.rootDiskSize = chosen.rootDiskSize
        }
        let user = request.user ?? image.loginUser
        if user == nil, !request.opensScreen, !inputs.image.isISO {
            log.step("The image names no login user; pass --user if it is not root")
        }
        try Self.check(user: user ?? "root")
        let key = try inputs.key ?? SSHKey.generate(for: InvokingUser(), log: log)
        let pair = try compute.keyPair(for: key)
        let network = try knownNetwork ?? lan?.create() ?? networking.create()
        var metadata = [Self.imageKey: inputs.image.identity, Self.userKey: user ?? "root"]
        metadata[Self.hardwareKey] = hardware.summary
        metadata[Self.sizeKey] = request.size?.description
        metadata[Self.userDataKey] = inputs.userData?.digest
        var fields = CreateServerRequest()
        fields.imageRef = ImageID(image.id)
        fields.flavorRef = flavor.id.text
        if !hardware.isEmpty { fields.hardware = hardware }
        fields.keyName = pair
        fields.networks = .first([CreateServerRequest.Network(uuid: network.id)])
        fields.metadata = metadata
        fields.userData = inputs.userData?.base64
        if network.portSecurityEnabled {
            fields.securityGroups = ["default", try networking.securityGroup().text].map(GroupName.init(name:))
        }
        var sizes = flavor.hardware
        sizes.disk = hardware.rootDiskSize ?? flavor.disk
        return try names.map { name in
            log.step("Creating the server \(name) with \(ServerSize(of: sizes))")
            fields.name = name
            let created: CreatedServerView = try session.submit(.compute, "POST", "/servers", CreateServerBody(fields))
                .view()
            return (try session.server(id: created.id), key)
        }
    }

    private func waitForSSH(of server: ServerView, at address: String, deadline: ContinuousClock.Instant)
        throws
    {
        log.step("Waiting for SSH at \(address)")
        let hint = "See its screen or its log with: ringfort server console \(server.id) --screen, or --log"
        var nextStatus = ContinuousClock.now + Self.statusInterval
        let isUp = try waitFor(until: deadline) { () -> Bool? in
            if SSHProbe.isGreeted(by: address) { return true }
            guard ContinuousClock.now >= nextStatus else { return nil }
            nextStatus = .now + Self.statusInterval
            let status = try session.server(id: server.id).status
            guard status != "SHUTOFF", status != "ERROR" else {
                throw LaunchError("the server \(server.name) has become \(status) before its SSH answered. \(hint)")
            }
            return nil
        }
        guard isUp != nil else {
            throw LaunchError(
                "the server \(server.name) is running, but SSH at \(address) does not answer. Repeat the command to "
                    + "wait longer, and check that its security groups admit port 22. \(hint)")
        }
    }

    /// The name may come from another project's image, and must not become an option of `ssh`.
    static func check(user: String) throws {
        let isPlain = user.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        guard isPlain, (1...64).contains(user.count), user.first != "-" else {
            throw LaunchError("\"\(user.prefix(100))\" is no valid login name; pass one with --user")
        }
    }
}
