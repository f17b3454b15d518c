import Access
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct UploadFormTests {
    private static let path = Array("/v1/AUTH_a/c/pre".utf8)
    private static let keys = ["of the account", "of the container"].map {
        SigningKey(key: Array($0.utf8), pass: Pass(account: Array("AUTH_a".utf8), container: Array($0.utf8)))
    }

    private func form(_ fields: [String: String]) -> UploadForm {
        var form = UploadForm()
        for (name, value) in fields { form.set(Array(name.utf8), to: Array(value.utf8)) }
        return form
    }

    private func signature(_ text: String, _ digest: KeyedDigest = .sha256, key: Int = 1) -> String {
        let code = digest.code(of: Array(text.utf8), key: Self.keys[key].key)
        return String(decoding: ByteText.hex(code), as: UTF8.self)
    }

    private func text(_ body: () throws(SwiftError) -> Void) -> String? {
        do throws(SwiftError) { try body() } catch {
            return "\(error.status) " + String(decoding: error.body, as: UTF8.self)
        }
        return nil
    }

    @Test(arguments: KeyedDigest.allCases)
    func signed(_ digest: KeyedDigest) throws {
        let all = ["redirect": "http://x/", "MAX_FILE_SIZE": "10", "max_file_count": "2", "expires": "1000"]
        let signed = signature("/v1/AUTH_a/c/pre\nhttp://x/\n10\n2\n1000", digest)
        #expect(
            try form(all.merging(["signature": signed]) { $1 }).key(of: Self.keys, path: Self.path, now: 1000)
                == Self.keys[1])
        let short = form(["signature": signature("/v1/AUTH_a/c/pre\n\n0\n0\n1000", digest, key: 0), "expires": "1000"])
        #expect(try short.key(of: Self.keys, path: Self.path, now: 1) == Self.keys[0])
        for changed in ["redirect", "MAX_FILE_SIZE", "max_file_count"] {
            let form = form(all.merging(["signature": signed, changed: "3"]) { $1 })
            #expect(
                text { () throws(SwiftError) in _ = try form.key(of: Self.keys, path: Self.path, now: 1) }
                    == "401 FormPost: Invalid Signature")
        }
    }

    @Test(arguments: [
        (["expires": "999"], "401 FormPost: Form Expired"), ([:], "401 FormPost: Form Expired"),
        (["expires": "x"], "400 FormPost: expired not an integer"),
        (["expires": "1000", "signature": "00"], "401 FormPost: Invalid Signature"),
        (["expires": "1000"], "401 FormPost: Invalid Signature"),
    ])
    func notSigned(_ fields: [String: String], _ expected: String) {
        let form = form(fields)
        #expect(
            text { () throws(SwiftError) in _ = try form.key(of: Self.keys, path: Self.path, now: 1000) } == expected)
        #expect(
            text { () throws(SwiftError) in _ = try form.key(of: [], path: Self.path, now: 1000) }
                == "401 FormPost: Invalid Signature")
    }

    @Test func filesAreCounted() throws {
        var form = form(["max_file_count": "2"])
        #expect(try [form.addFile(), form.addFile(), form.addFile()] == [true, true, false])
        var none = UploadForm()
        #expect(try !none.addFile())
        var wrong = self.form(["max_file_count": "many"])
        #expect(throws: UploadForm.invalid("max_file_count not an integer")) { try wrong.addFile() }
        #expect(throws: UploadForm.invalid("max_file_size not an integer")) {
            try self.form(["max_file_size": "1k"]).longestFile()
        }
    }

    @Test func headers() throws {
        let part = [
            MetadataItem("Content-Type", "a/b"), MetadataItem("content-encoding", "gzip"), MetadataItem("X-A", "1"),
        ]
        #expect(
            try UploadForm().headers(part) == [
                MetadataItem("Content-Type", "a/b"), MetadataItem("Content-Encoding", "gzip"),
            ])
        let form = form(["x_delete_at": "5", "x_delete_after": "6", "content-type": "", "content-encoding": "br"])
        #expect(
            try form.headers(part) == [
                MetadataItem("X-Delete-At", "5"), MetadataItem("X-Delete-After", "6"),
                MetadataItem("Content-Type", "application/octet-stream"), MetadataItem("Content-Encoding", "br"),
            ])
        for field in ["x_delete_at", "x_delete_after"] {
            let wrong = self.form([field: "soon"])
            #expect(
                text { () throws(SwiftError) in _ = try wrong.headers([]) }?.hasPrefix("400 FormPost: \(field) not an")
                    == true)
        }
    }

    @Test(arguments: [("http://x/", "?"), ("http://x/?a=b", "&")])
    func addresses(_ redirect: String, _ mark: String) {
        let address = UploadForm.address(Array(redirect.utf8), status: 400, message: UploadForm.noFiles)
        #expect(
            String(decoding: address, as: UTF8.self) == "\(redirect)\(mark)status=400&message=no%20files%20to%20process"
        )
    }
}
