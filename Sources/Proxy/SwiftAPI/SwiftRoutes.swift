import Access
import HTTPServer
import Proxy

/// The whole Swift API. The first route that matches counts, and the gate admits its action before its handler runs.
extension SwiftRoute {
    /// Requests that a query parameter makes into another operation. A temporary URL signs none of these.
    static let parameterRoutes: [SwiftRoute] = [
        SwiftRoute(.anyPath, [.post, .delete], .bulkDelete, .own(SwiftBulkDelete.run)) { $1.contains("bulk-delete") },
        SwiftRoute(.anyPath, [.put], .extractArchive, .own(SwiftArchiveUpload.run)) { $1.contains("extract-archive") },
        SwiftRoute(.object, [.put], .putManifest, .object(.putObject, SwiftManifests.put)) { $1.manifestIs("put") },
        SwiftRoute(.object, [.delete], .deleteManifestLater, .object(.deleteObject, SwiftManifestDeletion.deleteLater))
        {
            $1.manifestIs("delete") && $1.value(of: "async")?.isTrueValue ?? false
        },
        SwiftRoute(.object, [.delete], .deleteManifest, .object(.deleteObject, SwiftManifestDeletion.delete)) {
            $1.manifestIs("delete")
        },
        SwiftRoute(.object, [.get, .head], .getVersion, .object(.getObject, SwiftVersions.get)) { $1.namesVersion },
        SwiftRoute(.object, [.put], .restoreVersion, .object(.restoreVersion, SwiftVersions.restore)) {
            $1.namesVersion && !$0.contains(.copyFrom)
        },
        SwiftRoute(.object, [.post], .postVersion, .object(.updateObject, SwiftVersions.post)) { $1.namesVersion },
        SwiftRoute(.object, [.delete], .deleteVersion, .object(.deleteObject, SwiftVersions.delete)) {
            $1.namesVersion
        },
        SwiftRoute(.container, [.get], .listVersions, .container(.listContainerVersions, SwiftVersions.list)) {
            $1.contains("versions")
        },
    ]

    static let routes: [SwiftRoute] = [
        SwiftRoute(.object, [.get, .head], .getObject, .object(.getObject, SwiftObjectRead.get)) { head, _ in
            !head.isFromBrowser
        },
        SwiftRoute(.object, [.put], .copyObject, .own(SwiftObjectCopy.run)) { head, _ in head.contains(.copyFrom) },
        SwiftRoute(.object, [.put], .putSymlink, .object(.putObject, SwiftSymlinks.put)) { head, _ in head.isSymlink },
        SwiftRoute(.object, [.put], .putObject, .object(.putObject, SwiftObjectWrite.put)),
        SwiftRoute(.object, [.get, .head], .browseObject, .object(.getObject, SwiftSite.getObject)),
        SwiftRoute(.object, [.delete], .deleteObject, .object(.deleteObject, SwiftObjectDeletion.delete)),
        SwiftRoute(.anyPath, [.post], .postForm, .own(SwiftFormUpload.post)) { head, _ in
            SwiftFormUpload.isMeant(by: head)
        },
        SwiftRoute(.object, [.post], .postObject, .object(.updateObject, SwiftObjectUpdate.post)),
        SwiftRoute(.object, [.copy], .copyObject, .own(SwiftObjectCopy.run)),
        SwiftRoute(.container, [.get, .head], .browseContainer, .own(SwiftSite.getContainer)) { head, _ in
            head.isFromBrowser
        },
        SwiftRoute(.container, [.get, .head], .getContainer, .container(.listBucket, SwiftContainers.get)),
        SwiftRoute(.container, [.put], .putContainer, .container(.createBucket, SwiftContainers.write)),
        SwiftRoute(.container, [.post], .postContainer, .container(.updateContainer, SwiftContainers.write)),
        SwiftRoute(.container, [.delete], .deleteContainer, .container(.deleteBucket, SwiftContainers.delete)),
        SwiftRoute(.account, [.get], .getAccount, .account(.listBuckets, SwiftAccounts.get)),
        SwiftRoute(.account, [.head], .headAccount, .account(.readAccount, SwiftAccounts.get)),
        SwiftRoute(.account, [.put], .putAccount, .account(.createAccount, SwiftAccounts.write)),
        SwiftRoute(.account, [.post], .postAccount, .account(.updateAccount, SwiftAccounts.write)),
        SwiftRoute(.account, [.delete], .deleteAccount, .account(.deleteAccount, SwiftAccounts.delete)),
        SwiftRoute(.anyPath, [.options], .options, .own(SwiftPublic.options)),
    ]

    /// From another store's container sync. Parameters, and headers that lead elsewhere, have no effect.
    static let syncRoutes: [SwiftRoute] = [
        SwiftRoute(.object, [.head], .syncHead, .object(.getObject, SwiftSync.head)),
        SwiftRoute(.object, [.put], .syncManifest, .object(.putObject, SwiftSync.putManifest)) { head, _ in
            head.first("x-static-large-object")?.isTrueValue ?? false
        },
        SwiftRoute(.object, [.put], .putSymlink, .object(.putObject, SwiftSymlinks.put)) { head, _ in head.isSymlink },
        SwiftRoute(.object, [.put], .putObject, .object(.putObject, SwiftObjectWrite.put)),
        SwiftRoute(.object, [.post], .postObject, .object(.updateObject, SwiftObjectUpdate.post)),
        SwiftRoute(.object, [.delete], .syncDelete, .object(.deleteObject, SwiftSync.delete)),
    ]
}

extension QueryParameters {
    fileprivate var namesVersion: Bool { value(of: "version-id").map { !$0.isEmpty } ?? false }

    fileprivate func manifestIs(_ verb: StaticString) -> Bool { value(of: "multipart-manifest")?.equals(verb) ?? false }
}

extension RequestHead {
    fileprivate var isSymlink: Bool { first("x-symlink-target") != nil }

    /// Nobody signs in with a browser, and a client with a token may ask for the website.
    fileprivate var isFromBrowser: Bool {
        !contains(.authToken) && !contains(.storageToken) || first("x-web-mode")?.isTrueValue ?? false
    }
}
