import Ring

/// An object that clients meet at.
struct Key: CustomStringConvertible {
    var number: Int
    /// Whether it is in the container whose storage policy goes on without a majority.
    var isEventual: Bool
    /// Numbers the containers of runs that have several.
    var bucket: Int?

    static let account = Array("a".utf8)

    static func container(isEventual: Bool) -> [UInt8] { Array((isEventual ? "e" : "c").utf8) }

    var container: [UInt8] { Self.container(isEventual: isEventual) + Array((bucket.map(String.init) ?? "").utf8) }
    var name: [UInt8] { Array(description.utf8) }
    var policy: UInt8 { isEventual ? 1 : 0 }
    var description: String { "\(isEventual ? "e" : "o")\(String(number, radix: 16, uppercase: true))" }

    func hash(_ hasher: PathHasher) -> PathHash {
        hasher.hash(account: Self.account, container: container, object: name)
    }
}
