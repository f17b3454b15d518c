import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct ArchiveMetadataTests {
    @Test func headerNames() {
        #expect(ArchiveMetadata.headerName(of: "user.mime_type") == Array("Content-Type".utf8))
        #expect(ArchiveMetadata.headerName(of: "user.meta.lUNCH") == Array("X-Object-Meta-Lunch".utf8))
        #expect(ArchiveMetadata.headerName(of: "user.other") == nil)
    }
}
