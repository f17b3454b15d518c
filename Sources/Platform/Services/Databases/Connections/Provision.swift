import Access
import PlatformKit
import SQL
import ServiceAPI

/// What a guest should have been given: a certificate for its addresses, the endpoint, and whether to archive its log.
///
/// The guest keeps it, and reports its label. So the service stores no key, and sees from any status what is due.
struct Provision {
    /// A certificate is renewed after half of its life. In milliseconds.
    static let renewal = CertificateAuthority.lifetime / 2 * 1000
    private static let day = 86_400_000

    private let project: String
    private let addresses: [String]
    private let endpoint: String?
    private let archives: Bool

    /// `nil` if the instance's image takes none.
    init?(for instance: Instance, in rows: SQLConnection) throws {
        guard instance.has(.tls) else { return nil }
        let primary = try instance.replicaOf.flatMap { try Instance.find($0, in: rows) } ?? instance
        project = instance.projectID
        endpoint = primary.endpoint?.address
        // A replica is ready to take over.
        addresses =
            instance.addresses + [instance.publicAddress, endpoint, primary.endpoint?.publicAddress].compactMap { $0 }
        archives = instance.archiveDays > 0
    }

    private var contents: String { ([project, endpoint ?? "-", "\(archives)"] + addresses).joined(separator: " ") }

    /// When the certificate with a label was issued.
    static func time(of label: String?) -> Int? {
        label.flatMap { Int($0.prefix { $0 != " " }) }.flatMap { (0..<1 << 53).contains($0) ? $0 : nil }
    }

    /// A certificate from the future, issued by a node with the wrong time, is replaced too.
    func isDue(after label: String?, at now: Int) -> Bool {
        guard let issued = Self.time(of: label), label == "\(issued) \(contents)" else { return true }
        return !(issued - Self.day..<issued + Self.renewal).contains(now)
    }

    func issue(_ context: Context) throws -> Agent.Provision {
        let now = context.now
        let identity = try Authority(of: project, context).issue(for: addresses, at: now)
        return Agent.Provision(
            label: "\(now) \(contents)", certificate: identity.certificate, key: identity.key, address: endpoint,
            archives: archives)
    }

    /// Sends a guest what it lacks.
    static func update(_ instance: Instance, having label: String?, _ context: Context, _ requestID: String) throws {
        let provision = try context.read { try Provision(for: instance, in: $0) }
        guard let provision, provision.isDue(after: label, at: context.now) else { return }
        try Guest(instance, context, requestID).send(Agent.provision, provision.issue(context))
    }

    /// Names the instances that respond, and yet have no certificate or one that should have been renewed.
    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("database-certificates", every: .seconds(30), grace: .seconds(120)) { outcome in
            let late = try context.read { try Instance.all(in: $0) }.filter { instance in
                instance.has(.tls) && instance.isServing && instance.health.state == .healthy
                    && time(of: instance.health.provision) ?? 0 < context.now - renewal - day
            }
            guard !late.isEmpty else { return }
            let finding = Finding.note(
                "database-certificate-overdue",
                "The certificates of these databases have not been renewed: \(Finding.list(late.map(\.title))).",
                fix: "Read their log `guest`, and run `openstack database instance restart`.")
            outcome.findings.append(
                finding.about(subjects: late.map { Finding.Subject($0.id.text, project: $0.projectID) }))
        }
    }
}
