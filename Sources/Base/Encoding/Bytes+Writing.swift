extension [UInt8] {
    /// That many bytes, all of them written by `write`: for short texts, by way of the stack. The standard library's way
    /// (`unsafeUninitializedCapacity`) looks up the type of the array each time, which takes longer than the text.
    package init(count: Int, _ write: (UnsafeMutableRawBufferPointer) -> Void) {
        self = withUnsafeTemporaryAllocation(byteCount: count, alignment: 8) { bytes in
            write(bytes)
            return [UInt8](UnsafeRawBufferPointer(bytes))
        }
    }
}
