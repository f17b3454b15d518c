import Access
package import ClusterMap
import Daemon
import Glibc
import HTTPClient
package import Logging
import Membership
import Proxy
import Ring
import S3Protocol

/// What a node that was started by MinIO's command line does beyond `ringfort up`.
package struct MinIOStart {
    package let server: MinIOServer
    package let volumes: MinIOVolumes

    package init(server: MinIOServer, volumes: MinIOVolumes) {
        self.server = server
        self.volumes = volumes
    }

    /// Those of a new store. MinIO lets the pages of every site call it, and has no SSE without its key.
    package var firstSettings: [String: String] {
        var settings = [Setting.storeKey.rawValue: server.wrappingKey?.name ?? Setting.noStoreKey]
        if server.settings[MinIOServer.corsSetting] == nil { settings[MinIOServer.corsSetting] = "*" }
        return settings
    }

    package var dashboard: DashboardPlace {
        var place = DashboardPlace()
        place.listen = server.console?.host
        place.isRedirected = server.redirectsBrowsers
        place.aliases = [server.root.name: MinIORoot.userName]
        return place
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

    /// Once the node serves.
    package func applySettings(to member: Member) throws {
        var settings = server.settings
        // Buckets and objects may go by the key's former names.
        let former = member.map.map?.settings[Setting.storeKey.rawValue]?.split(separator: ",").map(String.init) ?? []
        settings[Setting.storeKey.rawValue] = server.wrappingKey.map { key in
            ([key.name] + former.filter { ![key.name, Setting.noStoreKey].contains($0) }).joined(separator: ",")
        }
        let changed = settings.filter { member.map.map?.settings[$0.key] != $0.value }
        guard !changed.isEmpty else { return }
        do { _ = try MapChanger(member.map).change(.changeSettings(changed)) } catch {
            throw CommandError(
                "cannot apply the variables to \(changed.keys.sorted().joined(separator: ", ")): \(error)")
        }
    }

    /// Turns the folders that a start script has made into buckets.
    package func createBuckets(on places: MemberPlaces, port: Int, logger: Logger) {
        guard !volumes.bucketFolders.isEmpty else { return }
        var configuration = HTTPClientConfiguration(proxies: .direct)
        // The peer is this process, whose certificate names it as clients do.
        configuration.verifiesCertificates = false
        let client = HTTPClient(configuration)
        defer { client.close() }
        let authority = Quoting.authority(places.listensEverywhere ? "127.0.0.1" : places.listen, port)
        for (name, path) in volumes.bucketFolders {
            do { try createBucket(name, at: "\(places.encryption.scheme)://\(authority)", with: client) } catch {
                logger.warning(
                    "Failed to create a bucket for a folder", metadata: ["path": "\(path)", "error": "\(error)"])
                continue
            }
            // An empty folder that stayed would bring a deleted bucket back.
            if rmdir(path) != 0, errno == ENOTEMPTY {
                logger.warning(
                    "The files in a bucket's folder are not served; upload them with `ringfort sync`",
                    metadata: ["path": "\(path)"])
            }
        }
    }

    private func createBucket(_ name: String, at origin: String, with client: HTTPClient) throws {
        guard let url = HTTPURL("\(origin)/\(name)") else { throw CommandError("\(origin) is not a URL") }
        let signer = RequestSigner(
            accessKey: Array(server.root.name.utf8), secretKey: Array(server.root.password.utf8), region: "us-east-1")
        let headers = signer.sign(
            method: "PUT", target: Array(url.path.utf8), headers: [(Array("Host".utf8), Array(url.authority.utf8))],
            now: WallClock.system.seconds)
        let fields = headers.map {
            HTTPField(String(decoding: $0.name, as: UTF8.self), String(decoding: $0.value, as: UTF8.self))
        }
        let region = server.region?.filter { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" } ?? ""
        let body =
            "<CreateBucketConfiguration><LocationConstraint>\(region)</LocationConstraint></CreateBucketConfiguration>"
        let status = try client.send(HTTPClientRequest("PUT", url, headers: fields), body: .bytes(Array(body.utf8)))
            .status
        // 409: it exists, with other settings.
        guard status == 200 || status == 409 else { throw CommandError("the response was \(status)") }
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
