/// A user or a bucket as one site has it now.
package struct SiteState: Sendable {
    /// `nil` if the site lacks it.
    package var fields: SiteFields?
    /// What the link has last written into it. Clients' changes keep that, so it tells what they have changed.
    package var token: String?
    /// False for what the link must not rewrite without need.
    package var carriesToken = true
    /// Grows with each deletion, and if `isOrdered` with each change. A smaller one is a lagging node or a restore.
    package var stamp = 0
    package var isOrdered = true
    /// The stamp with which it was created, if one name can stand for several in turn.
    package var birth = 0
    /// Whether the stamp is that of its own deletion, and not that of a namesake.
    package var isCertain = false
    /// Whether it has been deleted for good, whatever the stamps say.
    package var isFinal = false
    /// Of its last change, in 10-microsecond ticks since 1970.
    package var time = 0
    /// Since the link wrote it, oldest first. Unless `isOrdered`, only the last of each field.
    package var edits: [SiteEdit] = []
    /// Whether a field with this value can put it under a `Deny`.
    var mayDeny: @Sendable (_ field: String, _ value: [UInt8]) -> Bool = { _, _ in false }

    package init(_ fields: SiteFields?) { self.fields = fields }

    /// Whether no client has changed it since the link wrote it.
    package var isClean: Bool { fields.map { token?.hasSuffix("-\(SiteRecord.digest(of: $0))") == true } ?? false }
}

/// What the link has to write at this site.
package struct SiteWrite: Sendable {
    /// `nil` deletes it.
    package let fields: SiteFields?
    package let token: String?
    /// The fields that have a newer register than the present state, even if the value is the same.
    package let changed: Set<String>
    /// The highest stamp that it has had here, or else the time of the first attempt. `nil` for a deletion.
    package let stamp: Int?
    /// From 1. Dated so many ticks after the present state, the write beats earlier attempts and no client's change.
    package let attempt: Int
}

/// One site's note on a `SiteRecord`: the record, and which states of the user or bucket it has accounted for. No I/O.
///
/// It is stored before each write, so a crash at any point neither loses a change nor takes the link's own for a
/// client's.
package struct SiteRow: Codable, Equatable, Sendable {
    /// A state that this site has had, or is about to have.
    private struct Base: Codable, Equatable, Sendable {
        var token: String?
        var stamp: Int
        /// Whether it has been seen.
        var isConfirmed: Bool
        /// The registers that a change of this state replaces, without their values.
        var registers: [String: SiteRecord.Register]
        /// The digest of each field.
        var shown: [String: Int]
        /// The digest of its last edit, which every later state has too.
        var lastEdit: Int?

        var isAbsent: Bool { shown[SiteRecord.presence] == nil }
    }

    package var record = SiteRecord()
    /// Newest first. An older one is for a change that a client has made just before the link's write.
    private var bases: [Base] = []
    private var attempts = 0
    /// When its creation here was first attempted. Nodes that each dated it themselves could outdate a client's change.
    private var firstAttempt: Int?
    /// The digests of the edits that the record has, newest first.
    private var knownEdits: [Int] = []
    /// The last names that it has had here, newest first. Its tombstone has one of them.
    package private(set) var names: [[UInt8]] = []

    /// Below `UserFile.siteStep`.
    private static let maxAttempts = 1000
    /// Besides those of the present state. One that is forgotten and comes back with a backup counts as concurrent.
    private static let maxKnownEdits = 128

    package init() {}

    // MARK: From the site to the record

    /// Adds to the record what clients have changed here.
    package mutating func absorb(_ state: SiteState, _ resolve: SiteRecord.Resolver) {
        guard var fields = state.fields else { return absorbAbsence(state, resolve) }
        if let name = fields["name"] { names = [name] + names.filter { $0 != name }.prefix(3) }
        fields[SiteRecord.presence] = []
        let digests = state.edits.map(\.digest)
        var edited: [String: Int] = [:]
        for (edit, digest) in zip(state.edits, digests) where !knownEdits.contains(digest) {
            edited[edit.field] = edit.time
        }
        if !edited.isEmpty {
            knownEdits = digests.reversed() + knownEdits.filter { !digests.contains($0) }.prefix(Self.maxKnownEdits)
        }
        let index = baseIndex(of: state)
        if let index, follows(state, bases[index]) {
            return absorbChanges(state, fields, edited, since: index, resolve)
        }
        // Nobody knows what these edits have replaced, so they conflict with all else.
        var found = SiteRecord()
        for (field, time) in edited { found.registers[field] = .init(fields[field], replacing: nil, at: time) }
        let isOld = state.isOrdered && bases.contains { $0.isConfirmed && $0.stamp >= state.stamp }
        guard index == nil, !isOld else { return record.merge(found, resolve) }
        absorbUnknown(state, fields, edited: found, resolve)
    }

    /// False for the same state, for that of a lagging node, and for a backup, also if it has been edited since.
    private func follows(_ state: SiteState, _ base: Base) -> Bool {
        guard state.isOrdered else { return true }
        guard state.stamp > base.stamp else { return false }
        guard let last = base.lastEdit, state.token == base.token, state.birth <= base.stamp else { return true }
        return state.edits.count >= SiteEdit.limit || state.edits.contains { $0.digest == last }
    }

    /// - Parameter edited: the time of each field's last edit, if the record lacks it.
    private mutating func absorbChanges(
        _ state: SiteState, _ fields: SiteFields, _ edited: [String: Int], since index: Int,
        _ resolve: SiteRecord.Resolver
    ) {
        var base = bases[index]
        let shown = Self.digests(of: fields)
        for field in Set(shown.keys).union(base.shown.keys).union(edited.keys)
        where shown[field] != base.shown[field] || edited[field] != nil {
            let isDoubtful = state.birth <= base.stamp && mayHaveLostDenial(state, field)
            if isDoubtful, fields[field] == nil { continue }
            var register = SiteRecord.Register(
                fields[field], replacing: isDoubtful ? nil : base.registers[field], at: edited[field] ?? state.time)
            record.merge(register, as: field, resolve)
            register.value = nil
            base.registers[field] = register
        }
        if index == 0 { attempts = 0 }
        bases[index] = Base(
            token: state.token, stamp: state.stamp, isConfirmed: true, registers: base.registers, shown: shown,
            lastEdit: state.edits.last?.digest)
    }

    /// Whether a field that can deny something differs although no client has edited it, as in a restored backup.
    private func mayHaveLostDenial(_ state: SiteState, _ field: String) -> Bool {
        guard let value = record[field], state.fields?[field] != value else { return false }
        return !state.edits.contains { $0.field == field } && state.mayDeny(field, value)
    }

    private func baseIndex(of state: SiteState) -> Int? {
        // It has been created since, and so replaces all that was here.
        if state.token == nil, let index = bases.firstIndex(where: \.isConfirmed), state.birth > bases[index].stamp {
            return index
        }
        return bases.firstIndex { !$0.isAbsent && $0.token == state.token }
    }

    /// For what is new, or comes from a backup. What the link has written yields, and the rest conflicts with all else.
    private mutating func absorbUnknown(
        _ state: SiteState, _ fields: SiteFields, edited: SiteRecord, _ resolve: SiteRecord.Resolver
    ) {
        var found = SiteRecord()
        if state.isClean || state.token != nil && 1..<SiteEdit.limit ~= state.edits.count {
            found.registers = fields.mapValues { SiteRecord.Register(value: $0) }
        } else {
            // Without its edits, a backup does not say which of the missing fields were removed.
            let missing = state.token == nil ? [] : Array((record.fields ?? [:]).keys)
            for field in Array(fields.keys) + missing.filter({ fields[$0] == nil && !mayHaveLostDenial(state, $0) }) {
                if let known = record.registers[field], known.value == fields[field] {
                    found.registers[field] = known
                } else {
                    found.registers[field] = .init(fields[field], replacing: nil, at: state.time)
                    if state.token != nil { found.registers[field]?.time = 0 }
                }
            }
        }
        found.registers.merge(edited.registers) { _, edit in edit }
        record.merge(found, resolve)
        let base = Base(
            token: state.token, stamp: state.stamp, isConfirmed: true, registers: Self.stripped(found),
            shown: Self.digests(of: fields), lastEdit: state.edits.last?.digest)
        bases = [base] + bases.prefix(2)
    }

    /// Only evidence of a deletion counts. What is merely missing has been lost, or has not arrived.
    private mutating func absorbAbsence(_ state: SiteState, _ resolve: SiteRecord.Resolver) {
        if state.isFinal, !record.isDeleted {
            record.merge(.init(nil, replacing: nil, at: state.time), as: SiteRecord.presence, resolve)
        }
        guard let newest = bases.first, !newest.isAbsent, !state.isFinal else {
            let stamp = max(state.stamp, bases.first?.stamp ?? 0)
            return bases = [absence(at: stamp)]
        }
        guard let base = bases.first(where: { !$0.isAbsent && ($0.isConfirmed || state.isCertain) }),
            state.stamp > base.stamp
        else { return }
        let deletion = SiteRecord.Register(nil, replacing: base.registers[SiteRecord.presence], at: state.time)
        record.merge(deletion, as: SiteRecord.presence, resolve)
        bases = [absence(at: state.stamp)]
    }

    /// It shows the fields of a deleted record, so that a successor of that name removes them.
    private func absence(at stamp: Int) -> Base {
        guard record.isDeleted else {
            return Base(token: nil, stamp: stamp, isConfirmed: true, registers: [:], shown: [:])
        }
        return Base(
            token: nil, stamp: stamp, isConfirmed: true, registers: Self.stripped(record),
            shown: Self.digests(of: record.registers.compactMapValues(\.value)))
    }

    // MARK: From the record to the site

    /// Returns what has to be written, after this row has been stored.
    ///
    /// - Parameters:
    ///   - fields: the record's, as far as this site can have them; `nil` if it is deleted.
    ///   - now: in 10-microsecond ticks since 1970.
    package mutating func plan(_ fields: SiteFields?, over state: SiteState, now: Int) -> SiteWrite? {
        let present = state.fields == nil ? nil : baseIndex(of: state).map { bases[$0] }
        let stamps = bases.filter { $0.isConfirmed && !$0.isAbsent }.map(\.stamp)
        guard var shown = fields else {
            guard record.isDeleted else { return nil }
            firstAttempt = nil
            bases = [absence(at: max(state.stamp, bases.first?.stamp ?? 0))] + [present].compactMap { $0 }
            return state.fields == nil ? nil : SiteWrite(fields: nil, token: nil, changed: [], stamp: nil, attempt: 1)
        }
        let token = state.carriesToken ? "\(record.digest)-\(SiteRecord.digest(of: shown))" : nil
        let isDone = state.token == token && state.fields == fields
        if isDone, state.carriesToken { return nil }
        shown[SiteRecord.presence] = []
        let planned = Base(
            token: token, stamp: state.stamp, isConfirmed: isDone, registers: Self.stripped(record),
            shown: Self.digests(of: shown))
        let older = [present].compactMap { $0 } + bases.filter { $0 != present }
        bases = [planned] + older.filter { $0.isAbsent || $0.token != token }.prefix(2)
        guard !isDone else { return nil }
        attempts = min(attempts + 1, Self.maxAttempts)
        let changed = record.registers.filter { present?.registers[$0.key]?.id != $0.value.id }.keys
        let stamp = (stamps + (state.fields == nil ? [] : [state.stamp])).max()
        if stamp == nil, firstAttempt == nil { firstAttempt = max(now, state.stamp) }
        return SiteWrite(
            fields: fields, token: token, changed: Set(changed).subtracting([SiteRecord.presence]),
            stamp: stamp ?? firstAttempt, attempt: attempts)
    }

    private static func digests(of fields: SiteFields) -> [String: Int] { fields.mapValues { SiteRecord.digest([$0]) } }

    private static func stripped(_ record: SiteRecord) -> [String: SiteRecord.Register] {
        record.registers.mapValues { SiteRecord.Register(value: nil, id: $0.id, past: $0.past, time: $0.time) }
    }
}
