/// The erasure code with which a new store holds as much as MinIO does on the same drives (decision 112).
package struct MinIOParity: Equatable, Sendable {
    /// How many drives MinIO spreads an object over.
    private let width: Int
    private let drives: Int
    private var given: Int?

    /// 0 for a single copy.
    package var parity: Int { given ?? min(width / 2, 4) }

    package var data: Int {
        // A write needs one fragment more than the data, so a single parity needs a spare drive to outlast a failure.
        let spares = parity == 1 && width == drives && width >= Self.minWidthWithSpare ? 1 : 0
        return width - parity - spares
    }

    static let variable = "MINIO_STORAGE_CLASS_STANDARD"
    private static let setVariable = "MINIO_ERASURE_SET_DRIVE_COUNT"
    private static let widths = 4...16
    /// From this width on, a code that leaves one drive spare takes less than 5 % more space.
    private static let minWidthWithSpare = 6

    /// `nil` for fewer than four drives, which keep replicas.
    ///
    /// - Parameters:
    ///   - drives: how many there are.
    ///   - firstPool: how many of them the first range stands for.
    static func chosen(by variables: inout MinIOVariables, drives: Int, firstPool: Int) throws -> MinIOParity? {
        let given = try variables.take(variable).map { text in
            guard let parity = Self.parse(text) else {
                throw CommandError("\(variable) is EC: and the number of parity drives, not \(text.debugDescription)")
            }
            return parity
        }
        let setSize = try variables.take(setVariable).map { text in
            guard let size = Int(text), (1...widths.upperBound).contains(size), firstPool.isMultiple(of: size) else {
                throw CommandError("\(setVariable) must divide the number of drives, and be at most 16")
            }
            return size
        }
        let candidates = [setSize].compactMap { $0 } + widths.reversed()
        let width =
            candidates.first { widths.contains($0) && firstPool.isMultiple(of: $0) } ?? min(drives, widths.upperBound)
        // MinIO does not check the value for one or two drives either.
        guard given ?? 0 <= width / 2 || drives <= 2 else {
            throw CommandError("\(variable): a set of \(width) drives has at most \(width / 2) parity drives")
        }
        return drives >= widths.lowerBound ? MinIOParity(width: width, drives: drives, given: given) : nil
    }

    /// Takes the value from MinIO's own settings, unless the variable has given one.
    package mutating func prefer(stored text: String?) {
        guard given == nil, let parity = text.flatMap(Self.parse), parity <= width / 2 else { return }
        given = parity
    }

    private static func parse(_ text: String) -> Int? {
        text.hasPrefix("EC:") ? UInt8(text.dropFirst(3)).map { Int($0) } : nil
    }
}
