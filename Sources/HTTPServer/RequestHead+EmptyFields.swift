import NIOCore

extension RequestHead {
    /// The same request without the headers that have an empty value and whose name `isOptional` accepts.
    ///
    /// Allocates nothing unless a header is empty.
    package func withoutEmptyFields(where isOptional: (_ name: UnsafeRawBufferPointer) -> Bool) -> RequestHead {
        guard fields.contains(where: { $0.valueLength == 0 }) else { return self }
        return withoutFields { name, isEmpty in isEmpty && isOptional(name) }
    }

    package func withoutFields(where isDropped: (_ name: UnsafeRawBufferPointer, _ isEmpty: Bool) -> Bool)
        -> RequestHead
    {
        var head = self
        head.fields = []
        head.slots = InlineArray<64, UInt8>(repeating: 0)
        bytes.withUnsafeReadableBytes { all in
            for field in fields {
                let name = UnsafeRawBufferPointer(rebasing: all[field.nameRange])
                if isDropped(name, field.valueLength == 0) { continue }
                head.fields.append(field)
                guard let known = KnownHeaderTable.shared.find(name), let slot = UInt8(exactly: head.fields.count),
                    head.slots[Int(known.rawValue)] == 0
                else { continue }
                head.slots[Int(known.rawValue)] = slot
            }
        }
        return head
    }
}
