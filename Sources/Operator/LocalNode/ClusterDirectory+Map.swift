package import ClusterMap
package import Ring

extension ClusterDirectory {
    /// The newest cluster map in this directory, read without the node's help; `nil` if there is none.
    package func storedMap() throws -> ClusterMap? {
        let stored = try MapFile(path: file("cluster.map")).current
        return stored.version > 0 ? try ClusterMap(decoding: stored.value) : nil
    }

    /// A directory with ring files alone has no map.
    package func storedPolicies() throws -> [MapPolicy] {
        let stored = try MapFile(path: file("cluster.map")).current
        return stored.version == 0 ? [.first] : try ClusterMap(decoding: stored.value).policies
    }

    /// For processes that go by the ring files, which do not say that a ring places fragments.
    package func refuseErasureCoding() throws {
        guard let policy = (try? storedPolicies())?.first(where: { $0.erasure != nil }) else { return }
        throw CommandError(
            "the storage policy \(policy.name) uses erasure coding, which needs the cluster map: "
                + "add this process with `ringfort join` instead")
    }

    /// The rings that lie in this directory as files.
    package func ringFiles() throws -> PerRing<Ring> {
        var objects = [try ring(RingNames.objects(policy: 0))]
        while hasRing(RingNames.objects(policy: objects.count)) {
            objects.append(try ring(RingNames.objects(policy: objects.count)))
        }
        return PerRing(account: try ring("account"), container: try ring("container"), objects: objects)
    }
}
