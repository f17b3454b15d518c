import CSSL
import Glibc
import TLS
import Testing

/// Handshakes in memory, with the self-signed certificates in the folders `a` and `b`.
@Suite final class TLSConfigurationTests {
    private let directory: String

    init() throws {
        let path = try Self.output(
            of: """
                set -e; d=$(mktemp -d); cd "$d"; printf %s "$d"
                for n in a b; do
                    mkdir $n
                    openssl req -x509 -newkey ed25519 -nodes -subj /CN=$n -keyout $n/key.pem -out $n/cert.pem 2>/dev/null
                    cp $n/cert.pem $n/ca.pem
                done
                """)
        directory = String(decoding: path, as: UTF8.self)
    }

    deinit { _ = try? Self.output(of: "rm -r '\(directory)'") }

    @Test func aMutualClientRefusesAnotherIssuer() throws {
        #expect(try isTrusted(by: .mutualClient(directory: directory + "/a")) == true)
        #expect(try isTrusted(by: .mutualClient(directory: directory + "/b")) == nil)
        #expect(throws: TLSError.self) { try TLSConfiguration.mutualClient(directory: self.directory) }
    }

    @Test func anInspectingClientReportsTrust() throws {
        #expect(try isTrusted(by: .inspectingClient(caFile: directory + "/a/ca.pem")) == true)
        #expect(try isTrusted(by: .inspectingClient(caFile: directory + "/b/ca.pem")) == false)
        #expect(try isTrusted(by: .inspectingClient(caFile: nil)) == false)
        #expect(throws: TLSError.self) { try TLSConfiguration.inspectingClient(caFile: self.directory + "/missing") }
    }

    /// Connects to the server `a`; `nil` if the handshake fails.
    private func isTrusted(by configuration: TLSConfiguration) throws -> Bool? {
        let chain = try Self.output(of: "cat '\(directory)/a/cert.pem'")
        let key = try Self.output(of: "cat '\(directory)/a/key.pem'")
        let server = try TLSConfiguration.server(chain: chain, key: key).makeConnection()
        let client = configuration.makeConnection()
        defer { for end in [client, server] { SSL_free(end) } }
        var near: OpaquePointer?
        var far: OpaquePointer?
        BIO_new_bio_pair(&near, 0, &far, 0)
        SSL_set_bio(client, near, near)
        SSL_set_bio(server, far, far)
        for _ in 0..<4 {
            if SSL_connect(client) == 1 { return SSL_get_verify_result(client) == X509_V_OK }
            SSL_accept(server)
        }
        return nil
    }

    private static func output(of script: String) throws -> [UInt8] {
        let pipe = try #require(popen(script, "re"))
        var bytes: [UInt8] = []
        while let byte = UInt8(exactly: fgetc(pipe)) { bytes.append(byte) }
        try #require(pclose(pipe) == 0)
        return bytes
    }
}
