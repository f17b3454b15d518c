internal import Access
package import Proxy
import Throttling

/// What a PUT or POST changes in the metadata of an account or container: values are merged, empty ones delete.
package struct MetadataUpdate: Sendable, Equatable {
    /// One name to set or, without value, to delete.
    package struct Change: Sendable, Equatable {
        /// Canonical, such as `X-Container-Meta-Color` or `X-Container-Read`.
        package var name: [UInt8]
        package var value: [UInt8]?

        package init(name: [UInt8], value: [UInt8]?) {
            self.name = name
            self.value = value
        }
    }

    /// Who changes it, as far as it matters here.
    package struct Rights: Sendable, Equatable {
        /// May set ACLs, sync keys and temporary URL keys; others' are silently dropped.
        package var isOwner: Bool
        /// May set the account's quota.
        package var isResellerAdmin: Bool

        package init(isOwner: Bool, isResellerAdmin: Bool) {
            self.isOwner = isOwner
            self.isResellerAdmin = isResellerAdmin
        }
    }

    package private(set) var changes: [Change] = []
    /// Value of `X-Storage-Policy`, for containers.
    package private(set) var storagePolicy: [UInt8]?

    /// The update of an account.
    /// - Throws: 400 with OpenStack Swift's sentence, 403 for a quota that the caller may not set.
    package init(
        account headers: some HeaderFields, rights: Rights, constraints: Constraints
    ) throws(OperationError) {
        try self.init(.account, headers, rights, constraints)
        let quotas = changes.filter { $0.name.hasPrefixIgnoringCase(Quotas.prefix) || $0.name.equals(Quotas.legacy) }
        if !rights.isResellerAdmin, !quotas.isEmpty { throw OperationError(.forbidden) }
        for quota in quotas where quota.value.map({ $0.decimal == nil }) ?? false {
            let isCount = quota.name.hasPrefixIgnoringCase("X-Account-Quota-Count")
            throw OperationError(.invalid, isCount ? "Invalid count quota." : "Invalid bytes quota.")
        }
    }

    /// The update of a container.
    /// - Throws: 400 with OpenStack Swift's sentence.
    package init(
        container headers: some HeaderFields, rights: Rights, constraints: Constraints
    ) throws(OperationError) {
        try self.init(.container, headers, rights, constraints)
        try checkNumber("X-Container-Meta-Quota-Bytes", "Invalid bytes quota.")
        try checkNumber("X-Container-Meta-Quota-Count", "Invalid count quota.")
        try checkRate(TrafficLimit.requestsHeader, in: TrafficLimit.requestRates)
        try checkRate(TrafficLimit.bytesHeader, in: TrafficLimit.byteRates)
        try chooseVersions()
    }

    /// A container keeps versions in one way at most: whoever sets one of the older ways, or removes one, removes the other.
    private mutating func chooseVersions() throws(OperationError) {
        let names: [StaticString] = ["X-Versions-Location", "X-History-Location"]
        let given = names.filter { change(of: $0)?.value != nil }
        guard given.count < 2 else {
            throw OperationError(.invalid, "Only one of x-versions-location or x-history-location may be specified")
        }
        guard names.contains(where: { change(of: $0) != nil }) else { return }
        for name in names where change(of: name) == nil {
            changes.append(Change(name: Array("\(name)".utf8), value: nil))
        }
        guard let name = given.first, let value = change(of: name)?.value else { return }
        let container = PercentEncoding.decoded(value)
        guard !container.contains(UInt8(ascii: "/")) else {
            throw OperationError(.preconditionFailed, "Container name cannot contain slashes")
        }
        guard container.isUTF8, !container.contains(0) else {
            throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
        }
    }

    /// Whether something else becomes of objects that are replaced.
    package var changesVersions: Bool {
        ["X-Versions-Enabled", "X-Versions-Location", "X-History-Location"].contains { change(of: $0) != nil }
    }

    /// Whether the two ways of keeping versions would meet in one container.
    package func mixesVersions(with stored: [MetadataItem]) -> Bool {
        func has(_ name: StaticString) -> Bool {
            change(of: name).map { $0.value != nil } ?? stored.contains { $0.name.equals(name) }
        }
        let isOlder = has("X-Versions-Location") || has("X-History-Location")
        return isOlder && has("X-Versions-Enabled")
    }

    /// New value of `X-Container-Sync-To`.
    var syncDestination: [UInt8]? { change(of: "X-Container-Sync-To")?.value }

    /// 400 where a container would keep versions and be synced: the other one could not tell which versions there were.
    func problemOfSync(with stored: [MetadataItem]) -> OperationError? {
        func value(_ name: StaticString) -> [UInt8]? {
            change(of: name).map(\.value) ?? stored.first { $0.name.equals(name) }?.value
        }
        // The S3 API can enable versioning all the same. That is no reason to refuse other changes.
        guard syncDestination != nil || change(of: "X-Versions-Enabled") != nil else { return nil }
        guard value("X-Container-Sync-To") != nil, value("X-Versions-Enabled")?.equals("True") ?? false else {
            return nil
        }
        return syncDestination == nil
            ? OperationError(
                .invalid, "Cannot enable object versioning on a container configured as source of container syncing.")
            : OperationError(
                .invalid, "Cannot configure container sync on a container with object versioning configured.")
    }

    /// Whether nothing changes.
    package var isEmpty: Bool {
        changes.isEmpty
    }

    /// The metadata after the update.
    /// - Throws: 400 when the whole exceeds the limits.
    package func applied(to stored: [MetadataItem], constraints: Constraints) throws(OperationError) -> [MetadataItem] {
        var result = stored
        for change in changes {
            if let value = change.value {
                result.set(MetadataItem(name: change.name, value: value))
            } else if let index = result.index(of: change.name) {
                result.remove(at: index)
            }
        }
        // Concurrent requests can exceed the limits together. That must not prevent a removal, or a change of an ACL.
        for target in [MetadataTarget.account, .container]
        where changes.contains(where: { $0.value != nil && $0.name.hasPrefixIgnoringCase(target.prefix) }) {
            var limits = MetadataLimits(target, constraints)
            for item in result where item.name.hasPrefixIgnoringCase(target.prefix) {
                try limits.add(name: item.name.dropFirst(target.prefix.utf8CodeUnitCount), value: item.value)
            }
        }
        return result
    }

    // MARK: Reading the header

    private static let containerNames: [StaticString] = [
        "X-Container-Read", "X-Container-Write", "X-Container-Sync-To", "X-Container-Sync-Key", "X-Versions-Enabled",
        "X-Versions-Location", "X-History-Location", "X-Container-Rfc-Compliant-Etags",
    ]
    private static let containerRemovals: [StaticString] = [
        "X-Remove-Container-Read", "X-Remove-Container-Write", "X-Remove-Container-Sync-To",
        "X-Remove-Container-Sync-Key", "X-Remove-Versions-Location", "X-Remove-History-Location",
        "X-Remove-Container-Rfc-Compliant-Etags",
    ]
    private static let accountNames: [StaticString] = ["X-Account-Access-Control", "X-Account-Rfc-Compliant-Etags"]
    private static let accountRemovals: [StaticString] = [
        "X-Remove-Account-Access-Control", "X-Remove-Account-Rfc-Compliant-Etags",
    ]

    private init(
        _ target: MetadataTarget, _ headers: some HeaderFields, _ rights: Rights, _ constraints: Constraints
    ) throws(OperationError) {
        var reader = Reader(target: target, constraints: constraints)
        headers.forEachField { reader.read($0, $1) }
        if let failure = reader.failure { throw failure }
        var limits = MetadataLimits(target, constraints)
        for item in reader.given where item.name.hasPrefixIgnoringCase(target.prefix) {
            try limits.add(name: item.name.dropFirst(target.prefix.utf8CodeUnitCount), value: item.value)
        }
        storagePolicy = reader.storagePolicy
        // A value wins over a removal of the same name.
        for name in reader.removed where reader.given.index(of: name) == nil {
            changes.append(Change(name: name, value: nil))
        }
        for item in reader.given {
            let value = try Self.cleaned(item)
            changes.append(Change(name: item.name, value: value.trimmed.isEmpty ? nil : value))
        }
        if !rights.isOwner {
            changes.removeAll { OwnerHeaders.contains($0.name) }
        }
    }

    /// ACLs and flags in canonical form.
    private static func cleaned(_ item: MetadataItem) throws(OperationError) -> [UInt8] {
        func flag() -> [UInt8] { Array((item.value.isTrueValue ? "True" : "False").utf8) }
        if item.name.equals("X-Versions-Enabled") { return flag() }
        if item.name.equals("X-Container-Rfc-Compliant-Etags") || item.name.equals("X-Account-Rfc-Compliant-Etags") {
            return item.value.trimmed.isEmpty ? [] : flag()
        }
        do {
            if item.name.equals("X-Container-Read") { return try ContainerACL(parsing: item.value, for: .read).text }
            if item.name.equals("X-Container-Write") { return try ContainerACL(parsing: item.value, for: .write).text }
        } catch {
            throw OperationError(.invalid, text: error.text)
        }
        do {
            if item.name.equals("X-Account-Access-Control") { return try AccountACL(parsing: item.value).text }
        } catch {
            throw OperationError(.invalid, text: error.text)
        }
        return item.value
    }

    private func change(of name: StaticString) -> Change? {
        changes.first { $0.name.equals(name) }
    }

    private func checkNumber(_ name: StaticString, _ sentence: String) throws(OperationError) {
        if let value = change(of: name)?.value, value.decimal == nil { throw OperationError(.invalid, sentence) }
    }

    private func checkRate(_ name: StaticString, in range: ClosedRange<Int>) throws(OperationError) {
        guard let value = change(of: name)?.value, !range.contains(Int(clamping: value.decimal ?? 0)) else { return }
        throw OperationError(.invalid, "\(name) takes a number from \(range.lowerBound) to \(range.upperBound).")
    }

    /// Gathers fields; the closure that feeds it cannot throw, so the first failure is kept.
    private struct Reader {
        let target: MetadataTarget
        let constraints: Constraints
        var given: [MetadataItem] = []
        var removed: [[UInt8]] = []
        var storagePolicy: [UInt8]?
        var failure: OperationError?
        private var count = 0

        init(target: MetadataTarget, constraints: Constraints) {
            self.target = target
            self.constraints = constraints
        }

        mutating func read(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
            guard failure == nil else { return }
            do throws(OperationError) {
                count += 1
                guard count <= constraints.maxHeaderCount else { throw OperationError(.invalid, "Too many headers") }
                try MetadataLimits(target, constraints).check(header: name, value: value)
            } catch {
                failure = error
                return
            }
            guard let first = name.first, ASCII.lower(first) == UInt8(ascii: "x") else { return }
            take(name, value)
        }

        private mutating func take(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
            let names = target == .account ? accountNames : containerNames
            let removals = target == .account ? accountRemovals : containerRemovals
            if name.hasPrefixIgnoringCase(target.prefix) || names.contains(where: { name.equalsIgnoringCase($0) })
                || target == .account && name.hasPrefixIgnoringCase(Quotas.prefix)
            {
                given.merge(MetadataItem(name: MetadataName.canonical(name), value: Array(value)))
            } else if removals.contains(where: { name.equalsIgnoringCase($0) })
                || target.removalPrefix.map({ name.hasPrefixIgnoringCase($0) && name.count > $0.utf8CodeUnitCount })
                    == true
                || target == .account && name.hasPrefixIgnoringCase("X-Remove-Account-Quota-")
            {
                removed.append(MetadataName.canonical(Array("X-".utf8) + name.dropFirst("x-remove-".utf8.count)))
            } else if target == .container, name.equalsIgnoringCase("X-Storage-Policy"), !value.isEmpty {
                storagePolicy = Array(value)
            }
        }
    }
}
