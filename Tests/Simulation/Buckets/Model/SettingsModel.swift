/// What reads of one bucket's settings may show: for each, the last acknowledged change or a concurrent one.
struct SettingsModel {
    private struct Change {
        var call: BucketCall
        /// `nil` if it removes the setting.
        var appearance: String?
    }

    private let calls: [BucketCall]
    private let sharesRoom: Bool
    private var changes: [BucketSetting: [Change]] = [:]

    /// - Parameter sharesRoom: whether one setting may be refused because of the others' size.
    init(calls: [BucketCall], sharesRoom: Bool) {
        self.calls = calls
        self.sharesRoom = sharesRoom
        for call in calls {
            guard case .configure(let setting, let value) = call.action else { continue }
            changes[setting, default: []].append(Change(call: call, appearance: value.map(setting.appearance)))
        }
    }

    func violations() -> [Violation] { calls.compactMap(checkRead) + calls.compactMap(checkRefusal) }

    private func checkRead(_ read: BucketCall) -> Violation? {
        guard case .show(let setting) = read.action, read.outcome == .done else { return nil }
        let earlier = (changes[setting] ?? []).filter { !read.precedes($0.call) }
        let acknowledged = earlier.map(\.call).filter { $0.outcome == .done && $0.precedes(read) }
        let sources = earlier.filter { $0.appearance == read.shown }.map(\.call)
        let isCurrent = sources.contains { source in
            source.outcome != .refused && !acknowledged.contains { source.precedes($0) }
        }
        guard !isCurrent, read.shown != nil || !acknowledged.isEmpty else { return nil }
        if read.shown != nil, let refused = sources.last, sources.allSatisfy({ $0.outcome == .refused }) {
            return Violation(kind: .refusedWriteSeen, write: refused, read: read)
        }
        let isUnlocked = setting == .lock && read.shown == BucketCall.notEnabled
        return Violation(kind: isUnlocked ? .lockErased : .settingLost, write: acknowledged.last ?? read, read: read)
    }

    private func checkRefusal(_ call: BucketCall) -> Violation? {
        guard case .configure(let setting, let value) = call.action, call.status == 400 else { return nil }
        let isJustified = value.map { sharesRoom || setting.isCustomMetadata || $0.size >= BucketSetting.excessiveSize }
        return isJustified == true ? nil : Violation(kind: .settingRefused, write: call, read: call)
    }
}
