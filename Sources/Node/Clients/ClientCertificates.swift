import Access
package import Daemon
import Glibc
package import LocalNode
package import Logging
package import NIOCore
import StorageWire
import Synchronization

/// The certificate that clients are shown: always the newest.
package final class ClientCertificates: Sendable {
    private let source: Source
    private let shown: Mutex<Shown>
    private let logger: Logger
    /// Writes a renewed certificate to its file, in the background.
    private let keep: @Sendable (OwnCertificate) -> Void

    private enum Source {
        case authority(CertificateAuthority, hosts: @Sendable () -> OwnCertificate.Hosts)
        case files(certificate: String, key: String)
    }

    private struct Shown {
        var tls: WebServerTLS
        var basis: Basis
        /// Seconds since 1970.
        var expiry: Int64?
        /// The last problem that was reported, so that it is reported once.
        var problem: String?

        init(_ identity: ServerIdentity, basis: Basis) throws(CertificateError) {
            tls = try WebServerTLS(chain: identity.chain, key: identity.key)
            self.basis = basis
            expiry = ServerIdentity.expiry(ofChain: identity.chain)
        }
    }

    /// What a certificate was made from: another one is due when that has changed.
    private enum Basis: Equatable {
        case own(OwnCertificate)
        case files(ServerIdentity)
    }

    /// Seconds between two looks at the files, or at the names of this machine.
    private static let interval: Int64 = 10

    /// - Parameters:
    ///   - listen: the address that clients connect to; with those of this machine it is in certificates of the cluster's own authority.
    ///   - names: other names and addresses of this server, for the same.
    ///   - eventLoop: looks for another certificate from time to time.
    /// - Throws: `CommandError` when a file has none, or not with this key.
    package init?(
        _ encryption: ClientEncryption, directory: ClusterDirectory, identity: ClusterIdentity,
        listen: String, names: @escaping @Sendable () -> [String], eventLoop: any EventLoop, workers: WorkerPool,
        logger: Logger
    ) throws {
        let clusterKey = identity.accessKey
        var kept: OwnCertificate?
        switch encryption {
        case .none: return nil
        case .own:
            let authority = CertificateAuthority(clusterKey: identity.accessKey, clusterID: identity.clusterID)
            source = .authority(authority) {
                let addresses = Set(ClientHost.isWildcard(listen) ? MachineAddresses.all : [])
                return OwnCertificate.Hosts(
                    names: ["localhost", MachineAddresses.machineName] + names(),
                    addresses: addresses.union([ClientHost.reachable(listen)]).sorted())
            }
            kept = OwnCertificate.read(from: directory, key: clusterKey)
        case .files(let certificate, let key): source = .files(certificate: certificate, key: key)
        }
        self.logger = logger
        let save: @Sendable (OwnCertificate) -> Void = { certificate in
            do { try certificate.write(to: directory, key: clusterKey) } catch {
                logger.warning(
                    "Failed to save the TLS certificate; the next start will issue another",
                    metadata: ["error": "\(error)"])
            }
        }
        keep = { certificate in workers.submit { _ in save(certificate) } }
        let basis = try Self.basis(source, kept.map(Basis.own))
        if case .own(let certificate) = basis {
            try logger.toleratingFullDisk {
                try AtomicFile.update(certificate.authority, at: directory.file(Self.authorityName))
            }
            if certificate != kept { save(certificate) }
        }
        shown = Mutex(try Self.make(source, basis))
        eventLoop.scheduleRepeatedTask(
            initialDelay: .seconds(Self.interval), delay: .seconds(Self.interval)
        ) { [weak self] task in
            if let self { renew() } else { task.cancel() }
        }
    }

    private static let authorityName = "ca.pem"

    /// Where the certificate of the cluster's own authority is, for clients that may run anywhere on this machine.
    package static func authorityFile(_ directory: ClusterDirectory) -> String {
        guard let path = realpath(directory.path, nil) else { return directory.file(authorityName) }
        defer { free(path) }
        return String(cString: path) + "/" + authorityName
    }

    /// The file of authorities that clients are told to trust.
    ///
    /// A public URL may lead to this node, or to a proxy with a certificate from elsewhere. For one, this writes a file
    /// with both the cluster's authority and the machine's.
    package static func trustFile(_ directory: ClusterDirectory, hasPublicURL: Bool) throws -> String {
        let own = authorityFile(directory)
        let path = bundleFile(directory)
        return try hasPublicURL && AuthorityBundle.write(adding: [own], to: path) ? path : own
    }

    /// The same for a certificate from elsewhere: `nil` unless this node has been given authorities in `SSL_CERT_FILE`.
    static func namedTrustFile(_ directory: ClusterDirectory) throws -> String? {
        guard let named = getenv("SSL_CERT_FILE").map({ String(cString: $0) }), !named.isEmpty else { return nil }
        let path = bundleFile(directory)
        return try AuthorityBundle.write(adding: [AuthorityBundle.systemFile], to: path) ? path : named
    }

    private static func bundleFile(_ directory: ClusterDirectory) -> String {
        String(authorityFile(directory).dropLast(authorityName.count)) + "ca-bundle.pem"
    }

    /// Exports when the certificate in use expires.
    package func register(on registry: MetricsRegistry) throws {
        let name = "ringfort_tls_certificate_expiry_timestamp_seconds"
        try registry.gauge(name, "When the TLS certificate for clients expires, in seconds since 1970") { [self] in
            shown.withLock { $0.expiry.map { Double($0) } ?? .nan }
        }
    }

    /// For one more connection.
    package func handler() -> any ChannelHandler { shown.withLock { $0.tls }.handler() }

    /// What can't be used is reported, and the certificate of before is shown on.
    package func renew() {
        shown.withLock { shown in
            do {
                let basis = try Self.basis(source, shown.basis)
                guard basis != shown.basis else { return }
                shown = try Self.make(source, basis)
                if case .own(let certificate) = basis { keep(certificate) }
                logger.notice("Loaded a new TLS certificate")
            } catch {
                let problem = "\(error)"
                guard problem != shown.problem else { return }
                shown.problem = problem
                logger.error(
                    "Failed to load the new TLS certificate; keeping the old one",
                    metadata: ["error": "\(problem)"])
            }
        }
    }

    private static func basis(_ source: Source, _ last: Basis?) throws -> Basis {
        switch source {
        case .authority(let authority, let hosts):
            var own: OwnCertificate?
            if case .own(let certificate) = last { own = certificate }
            let now = Int(WallClock.system.seconds)
            return .own(try OwnCertificate.current(after: own, for: hosts(), from: authority, now: now))
        case .files(let certificate, let key):
            return .files(ServerIdentity(chain: try PEMFile.read(certificate), key: try PEMFile.read(key)))
        }
    }

    private static func make(_ source: Source, _ basis: Basis) throws -> Shown {
        switch (source, basis) {
        case (.authority, .own(let certificate)): return try Shown(certificate.identity, basis: basis)
        case (.files(let certificate, let key), .files(let identity)):
            do throws(CertificateError) {
                return try Shown(identity, basis: basis)
            } catch {
                throw CommandError("cannot load the TLS certificate \(certificate) with the key in \(key): \(error)")
            }
        case (.authority, .files), (.files, .own): preconditionFailure("a basis of another source")
        }
    }
}
