import Access
import Cryptography
import PlatformKit
import SQL

/// The certificate authority of one project's instances.
///
/// An instance's root user can read its key, and projects use the same private addresses, so no two share an authority.
/// It is not derived from the cluster key, so that clients still trust it after the recovery of a lost site.
struct Authority {
    static let table = "authority"
    static let keyPurpose = "database authorities"

    /// As PEM.
    let certificate: String
    private let signer: CertificateAuthority

    /// Creates it at the first use.
    init(of project: String, _ context: Context) throws {
        let box = context.configuration.clusterKey.box(Self.keyPurpose)
        func signer(_ secret: [UInt8], _ name: String) -> CertificateAuthority {
            CertificateAuthority(clusterKey: ClusterKey(secret: secret), clusterID: name)
        }
        func find(in rows: SQLConnection) throws -> [String]? {
            try rows.row("SELECT * FROM authority WHERE project_id = ?", [.text(project)]).map { row in
                ["name", "secret", "certificate"].compactMap { row.text($0) }
            }
        }
        func create(in rows: SQLConnection) throws -> [String] {
            let (secret, name) = (try RandomBytes.make(32), context.world.newID())
            let sealed = ByteText.base64(try box.seal(secret, context: Array(name.utf8)))
            let texts =
                [name] + [sealed, try signer(secret, name).certificate()].map { String(decoding: $0, as: UTF8.self) }
            try rows.run("INSERT INTO authority VALUES (?, ?, ?, ?)", ([project] + texts).map { .text($0) })
            return texts
        }
        let texts = try context.read(find) ?? context.write(in: project) { try find(in: $0) ?? create(in: $0) }
        guard texts.count == 3, let sealed = ByteText.bytes(base64: texts[1].utf8) else {
            throw Fault(500, "A stored record is not readable.")
        }
        certificate = texts[2]
        self.signer = signer(try box.open(sealed, context: Array(texts[0].utf8)), texts[0])
    }

    /// A new key and its certificate. `now` is in milliseconds since 1970.
    func issue(for addresses: [String], at now: Int) throws -> (certificate: String, key: String) {
        let identity = try signer.issue(for: addresses, now: now / 1000)
        return (String(decoding: identity.chain, as: UTF8.self), String(decoding: identity.key, as: UTF8.self))
    }

    /// Encrypts the lost cloud's authorities with this cloud's key.
    static func recover(in merge: TableMerge, _ recovery: Recovery) throws {
        for row in try merge.rows.rows("SELECT project_id, name, secret FROM authority") {
            let secret = try recovery.reencrypt(row.value("secret"), for: keyPurpose, context: row.value("name"))
            try merge.rows.run(
                "UPDATE authority SET secret = ? WHERE project_id = ?", [.text(secret), row["project_id"]])
        }
    }
}
