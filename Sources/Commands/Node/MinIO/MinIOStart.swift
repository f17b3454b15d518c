import Access
package import ClusterMap
import Daemon
import Glibc
import HTTPServer
package import Logging
import Membership
import MinIOStorage
import NIOCore
import Proxy
import ProxyRouter
package import Ring

/// What a node that was started by MinIO's command line does beyond `ringfort up`.
package struct MinIOStart {
    package let server: MinIOServer
    package let volumes: MinIOVolumes
    package let authorities: MinIOAuthorities
    /// That of a new store's default policy.
    package private(set) var erasure: ErasureScheme?
    /// The options of `ringfort up`.
    package let options: [String]
    let gate = StartGate()

    package init(_ server: MinIOServer) throws {
        self.server = server
        volumes = try MinIOVolumes(server.folders, certificates: server.certificates)
        authorities = MinIOAuthorities(in: server.certificateFolders)
        let shapes = try ["RINGFORT_REPLICAS", "RINGFORT_POLICY"].compactMap { try CommandEnvironment.value(of: $0) }
        var replicas = min(volumes.folders.count, 3)
        var code = shapes.isEmpty ? server.parity : nil
        // What cannot be copied is refused before anything is written.
        let record = try volumes.sourceDrive == nil ? nil : TakeoverRecord.read(on: volumes.folders, clusterID: nil)
        if let drive = volumes.sourceDrive, record == nil, volumes.hasStore {
            throw MinIOVolumes.sharedWithMinIO(drive)
        }
        // A first start may have ended between the record and the rings.
        if volumes.sourceDrive != nil, !volumes.hasStore, record?.hasBegun != true {
            let source = try MinIOVolume(volumes.folders, variable: Self.variable)
            try source.requireStopped()
            do {
                let stored = try source.configuration("storage_class", "standard")
                code?.prefer(stored: stored)
            } catch {
                // Without MinIO's key, its users would be left out for good.
                if error.isFinal { throw error }
            }
        }
        if let code {
            erasure = ErasureScheme(data: code.data, parity: code.parity)
            // Listings, and the store's own objects, survive as many lost disks as the records of the code.
            replicas = erasure.map { min($0.replicas, ListingReplicas.maximum) } ?? 1
        }
        options = try volumes.options(replicas: replicas) + server.options
    }

    /// Those of a new store. MinIO lets the pages of every site call it, and has no SSE without its key.
    package var firstSettings: [String: String] {
        var settings = [Setting.storeKey.rawValue: server.wrappingKey?.name ?? Setting.noStoreKey]
        if server.settings[MinIOServer.corsSetting] == nil { settings[MinIOServer.corsSetting] = "*" }
        return settings
    }

    package func adjust(_ places: inout MemberPlaces) {
        places.volumes = volumes.folders
        places.gate = gate
        places.clientListen = Self.withBothFamilies(places.listen)
        places.dashboard.listen = server.console.map { Self.withBothFamilies($0.host) }
        places.dashboard.isRedirected = server.redirectsBrowsers
        places.dashboard.aliases = [server.root.name: MinIORoot.userName]
    }

    /// For MinIO, "everywhere" includes IPv6 if the kernel has it.
    private static func withBothFamilies(_ host: String) -> String {
        guard host == "0.0.0.0" else { return host }
        let probe = socket(AF_INET6, Int32(SOCK_STREAM.rawValue), 0)
        guard probe >= 0 else { return host }
        close(probe)
        return "::"
    }

    /// MinIO remembers no option, so one that is removed from the file must end.
    package func forgetOptions(in file: inout MemberFile) {
        file.cloudPort = nil
        file.encryption = .none
        file.frontend.publicURL = nil
        file.frontend.cloudPublicURL = nil
        // MinIO's metrics need a token, and none has this digest.
        file.frontend.metricsTokenDigest = server.hasPublicMetrics ? nil : "closed"
        file.frontend.hasPublicMetrics = server.hasPublicMetrics
        file.frontend.leftOpen.remove(.metrics)
    }

    /// Takes the cluster key off the first disk, if the store is given a key for that.
    package func wrapKeys(of member: Member) throws {
        guard let key = server.wrappingKey, let map = member.map.map else { return }
        let (data, variable) = (Quoting.shell(volumes.data), WrappingKey.variable)
        guard map.formats >= .release1Point1 else {
            throw CommandError("\(variable) needs `ringfort upgrade finish`; start without it first")
        }
        let mayHaveEncrypted =
            !member.identity.isWrapped && map.settings[Setting.storeKey.rawValue] != Setting.noStoreKey
        guard !mayHaveEncrypted || access("\(volumes.data)/\(RecoveryKey.savedMark)", F_OK) == 0 else {
            throw CommandError(
                "the encrypted objects would be lost with \(variable). First save the output of `ringfort backup key "
                    + "--data \(data)`, which opens them too")
        }
        try member.directory.wrapKeys(with: key, formats: map.formats)
    }

    /// Before clients are let in, so that a former password never works again.
    package func setRoot(of member: Member, logger: Logger) throws {
        for name in server.ignored { logger.warning("Ignoring a variable of MinIO", metadata: ["name": "\(name)"]) }
        let (root, now) = (server.root, WallClock.system.ticks)
        do throws(UserStore.Failure) {
            try member.directory.users(member.identity).edit { users throws(UserFile.Failure) in
                try root.apply(to: &users, now: now)
            }
        } catch { throw CommandError("cannot set the root user: \(error)") }
        if root.password == MinIORoot.standard {
            logger.warning("The root user has MinIO's default password; set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD")
        }
    }

    /// Returns when they are in force.
    private func applySettings(to member: Member) throws {
        var settings = server.settings
        // Release 1.0 does not start with a setting that it does not know.
        if member.map.map?.formats ?? .release1 < .release1Point1 { settings[MinIOServer.uploadExpirySetting] = nil }
        // Buckets and objects may go by the key's former names.
        let former = member.map.map?.settings[Setting.storeKey.rawValue]?.split(separator: ",").map(String.init) ?? []
        settings[Setting.storeKey.rawValue] = server.wrappingKey.map { key in
            ([key.name] + former.filter { ![key.name, Setting.noStoreKey].contains($0) }).joined(separator: ",")
        }
        let changed = settings.filter { member.map.map?.settings[$0.key] != $0.value }
        do { if !changed.isEmpty { _ = try MapChanger(member.map).change(.changeSettings(changed)) } } catch {
            throw CommandError(
                "cannot apply the variables to \(changed.keys.sorted().joined(separator: ", ")): \(error)")
        }
        // The change is followed on another thread, and a node that fails at that stops.
        let deadline = ContinuousClock.now + .seconds(30)
        while let map = member.map.map, !member.follows(version: map.version), ContinuousClock.now < deadline {
            usleep(2000)
        }
    }

    /// Completes the store, and lets clients in. The node must serve already.
    package func admitClients(to member: Member, _ places: MemberPlaces, process: ServerProcess) throws {
        try applyTargets(to: member, logger: process.logger)
        try applySettings(to: member)
        guard let proxy = member.proxy else { return }
        func listen(_ host: String, _ port: Int, _ application: any HTTPApplication, _ settings: HTTPConfiguration)
            -> EventLoopFuture<HTTPListener>
        {
            HTTPListener.bind(
                host: host, port: port, group: process.group, application: application, configuration: settings,
                logger: process.logger)
        }
        var plain = proxy.httpConfiguration
        plain.encryption = nil
        // The node's own requests pass the gate on a port of their own.
        let own = try listen("127.0.0.1", 0, proxy.application, plain).wait()
        defer { try? own.drain(within: .seconds(1)).wait() }
        // The console port is probed too. If it is taken, the dashboard says so.
        let console = server.console.flatMap { address in
            try? listen(places.cloudListen, address.port, gate.guarding(nil), proxy.httpConfiguration).wait()
        }
        defer { try? console?.drain(within: .milliseconds(200)).wait() }
        guard let port = own.address.port else { throw CommandError("the node cannot reach itself") }
        let record = try takeOver(member, port: port, process: process)
        try createBuckets(port: port, besides: Set(record?.folders ?? []), logger: process.logger)
        gate.open()
    }

    /// Replaces the advice of `up`, which is about another user.
    package func printReady(url: String, dashboard: String?, map: ClusterMap?) {
        var lines = ["ready \(url) (S3, with the root user's name and password as its keys)"]
        if let dashboard {
            let advice = server.console?.port == 0 ? "; --console-address gives it a fixed port" : ""
            lines.append("Dashboard \(dashboard) (sign in as the root user\(advice))")
        }
        let data = Quoting.shell(volumes.data)
        if let map, map.builders.objects[0].replicas < 2 {
            lines.append(
                "This store keeps one copy of each object, so a failed disk loses data. For more, run `ringfort policy "
                    + "set \(map.policies[0].name) --replicas 3 --data \(data)`, name further directories on the command "
                    + "line, and add each with `ringfort device add`.")
        }
        if let map, let code = map.policies.first(where: \.isDefault)?.erasure {
            let hasNoSpare = code.writeQuorum == map.devices.count
            lines.append(
                "Objects are erasure-coded \(code), and survive the loss of \(code.parity) drive(s)."
                    + (hasNoSpare ? " Writes of more than 64 KiB need all drives." : ""))
        }
        if volumes.folders.count > 1, access("\(volumes.data)/\(RecoveryKey.savedMark)", F_OK) != 0 {
            lines.append(
                "To survive the loss of \(volumes.folders[0]), save the output of `ringfort backup key --data \(data)`."
            )
        }
        lines.append("Check it with `ringfort doctor --data \(data)`.")
        print(lines.joined(separator: "\n"))
        Terminal.flush()
    }
}
