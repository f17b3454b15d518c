/// What a guest is to get of its host's processors and memory.
///
/// A guest starts even where the host cannot provide it. The host then reports a finding.
package struct HostShare: Codable, Equatable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case cpuShares, cpuQuota, cpuPeriod
        case dedicatedCPUs = "dedicated_cpus"
        case pageKiB = "page_kib"
    }

    /// Its weight among busy guests, where 1,024 is the usual one.
    package var cpuShares: Int?
    /// In microseconds: each vCPU may run for `cpuQuota` in each `cpuPeriod`.
    package var cpuQuota, cpuPeriod: Int?
    /// So many vCPUs each get a processor that no other guest uses.
    package var dedicatedCPUs: Int?
    /// The size of the huge pages that back its memory.
    package var pageKiB: Int?

    package static let shares = 2...262_144
    package static let periods = 1000...1_000_000
    package static let quotas = 1000...1_000_000_000
    /// The values of `mem_page_size` that ask for huge pages.
    package static let pageSizes = [
        "large": 2048, "2048": 2048, "2048KB": 2048, "2MB": 2048, "2MiB": 2048, "1048576": 1 << 20, "1024MB": 1 << 20,
        "1GB": 1 << 20, "1GiB": 1 << 20,
    ]

    package init() {}
}
