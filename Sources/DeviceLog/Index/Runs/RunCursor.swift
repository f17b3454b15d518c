/// Walks over the entries of one run, in either direction. For one thread.
final class RunCursor {
    private let run: Run
    private var buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 8 << 10, alignment: 8)
    private var block = 0
    private var view: RunBlock?
    /// Keeps the bytes of `view`, if they are the cache's.
    private var cached: CachedBlock?
    private var index = 0

    /// Nil at either end.
    private(set) var entry: RunBlock.Entry?
    /// Of `entry`.
    private(set) var key = UnsafeRawBufferPointer(start: nil, count: 0)
    /// Begins with what all keys of the block begin with.
    private var keyBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256, alignment: 8)

    init(_ run: Run) {
        self.run = run
    }

    deinit {
        buffer.deallocate()
        keyBuffer.deallocate()
    }

    /// To the first entry that is not before `key`.
    ///
    /// - Parameter isLeap: of a walk that is under way; see `Run.scan`.
    func seek(atOrBehind key: UnsafeRawBufferPointer, isLeap: Bool = false) throws(DeviceLogError) {
        guard run.blockCount > 0 else { return end() }
        index = try locate(key, in: run.block(of: key) ?? 0, isLeap).index
        try settle(1)
    }

    /// To the last entry that is before `key`, or is of that key when that counts too.
    func seek(
        before key: UnsafeRawBufferPointer, orAt isIncluded: Bool, isLeap: Bool = false
    ) throws(DeviceLogError) {
        guard run.blockCount > 0, let block = try run.block(of: key) else { return end() }
        let place = try locate(key, in: block, isLeap)
        index = isIncluded && place.isEqual ? place.index : place.index - 1
        try settle(-1)
    }

    /// Loads the block, and finds where the key is or would be in it.
    private func locate(
        _ key: UnsafeRawBufferPointer, in block: Int, _ isLeap: Bool
    ) throws(DeviceLogError) -> (index: Int, isEqual: Bool) {
        try load(block, isLeap: isLeap)
        guard let place = view?.place(of: key) else { throw .corrupt }
        return place
    }

    /// To the next entry, or with -1 to the one before.
    func move(_ direction: Int) throws(DeviceLogError) {
        guard entry != nil else { return }
        index += direction
        try settle(direction)
    }

    /// Goes on to a neighbouring block when the index is outside of this one, and takes up the entry.
    private func settle(_ direction: Int) throws(DeviceLogError) {
        while let view, index < 0 || index >= view.count {
            let next = block + direction
            guard next >= 0, next < run.blockCount else { return end() }
            try load(next, isLeap: false)
            index = direction > 0 ? 0 : (self.view?.count ?? 0) - 1
        }
        guard let view, let found = view.entry(index) else { throw .corrupt }
        let prefix = view.prefix.count
        let count = prefix + found.suffix.count
        if count > keyBuffer.count { growKey(to: count * 2, keeping: prefix) }
        guard let target = keyBuffer.baseAddress else { return }
        if let suffix = found.suffix.baseAddress {
            (target + prefix).copyMemory(from: suffix, byteCount: found.suffix.count)
        }
        key = UnsafeRawBufferPointer(start: target, count: count)
        entry = found
    }

    private func growKey(to size: Int, keeping count: Int) {
        let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: size, alignment: 8)
        if count > 0 { larger.copyMemory(from: UnsafeRawBufferPointer(keyBuffer).part(0, count)) }
        keyBuffer.deallocate()
        keyBuffer = larger
    }

    private func load(_ block: Int, isLeap: Bool) throws(DeviceLogError) {
        if view != nil, block == self.block { return }
        view = nil
        entry = nil
        let length = run.length(ofBlock: block)
        if length > buffer.count {
            buffer.deallocate()
            buffer = .allocate(byteCount: length * 2, alignment: 8)
        }
        let loaded = try run.scan(block: block, into: buffer, holder: &cached, isLeap: isLeap)
        if loaded.prefix.count > keyBuffer.count { growKey(to: loaded.prefix.count * 2, keeping: 0) }
        keyBuffer.copyMemory(from: loaded.prefix)
        view = loaded
        self.block = block
    }

    private func end() {
        entry = nil
    }
}

/// Walks over several runs as one: of entries with the same key only that of the newest run shows, removals too. For one thread.
final class MergedCursor {
    private let cursors: [RunCursor]
    private let direction: Int
    /// Numbers of the cursors that are not at their end, no two of them at the same key: that which shows last, the others by how soon
    /// they will.
    private var order: [Int] = []

    /// - Parameter runs: the newest first.
    init(_ runs: [Run], reverse: Bool = false) {
        cursors = runs.map { RunCursor($0) }
        order.reserveCapacity(cursors.count)
        direction = reverse ? -1 : 1
    }

    /// Nil at the end.
    var entry: RunBlock.Entry? { order.last.flatMap { cursors[$0].entry } }
    /// Of `entry`.
    var key: UnsafeRawBufferPointer { cursors[order[order.count - 1]].key }

    func seek(atOrBehind key: UnsafeRawBufferPointer) throws(DeviceLogError) {
        for cursor in cursors { try cursor.seek(atOrBehind: key) }
        try sort()
    }

    func seek(before key: UnsafeRawBufferPointer, orAt isIncluded: Bool) throws(DeviceLogError) {
        for cursor in cursors { try cursor.seek(before: key, orAt: isIncluded) }
        try sort()
    }

    /// On to `key`, which is ahead, or what follows it: runs that are there already stay where they are.
    func skip(to key: UnsafeRawBufferPointer) throws(DeviceLogError) {
        for cursor in cursors where cursor.entry != nil && compare(cursor.key, key) * direction < 0 {
            if direction > 0 {
                try cursor.seek(atOrBehind: key, isLeap: true)
            } else {
                try cursor.seek(before: key, orAt: true, isLeap: true)
            }
        }
        try sort()
    }

    func move() throws(DeviceLogError) {
        guard let first = order.popLast() else { return }
        try cursors[first].move(direction)
        try place(first)
    }

    private func sort() throws(DeviceLogError) {
        order.removeAll(keepingCapacity: true)
        for index in cursors.indices { try place(index) }
    }

    /// Puts a cursor where it belongs in `order`. Of two at one key the older moves on.
    private func place(_ index: Int) throws(DeviceLogError) {
        var index = index
        while cursors[index].entry != nil {
            let place = place(of: cursors[index].key)
            guard place.isTaken else { return order.insert(index, at: place.index) }
            let other = order[place.index]
            if index < other { order[place.index] = index }
            index = max(index, other)
            try cursors[index].move(direction)
        }
    }

    private func place(of key: UnsafeRawBufferPointer) -> (index: Int, isTaken: Bool) {
        var low = 0
        var high = order.count
        while low < high {
            let middle = (low + high) / 2
            let comparison = compare(cursors[order[middle]].key, key) * direction
            if comparison == 0 { return (middle, true) }
            if comparison > 0 { low = middle + 1 } else { high = middle }
        }
        return (low, false)
    }
}
