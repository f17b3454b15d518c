/// Tells whether a column holds a given value, without keeping that value: a set of any size takes one word, and a map
/// two words for each key.
///
/// Each process seeds its hashes anew, so nobody can choose different values that have the same fingerprint.
struct Fingerprint: Equatable {
    /// The XOR of the elements' hashes.
    private var atoms = 0
    private var pairs: [Int: Int] = [:]

    init(_ datum: Datum) { apply(datum) }

    /// Follows `Datum.apply`.
    mutating func apply(_ difference: Datum) {
        for atom in difference.atoms { atoms ^= atom.hashValue }
        for (key, value) in difference.pairs {
            let keyHash = key.hashValue
            let valueHash = value.hashValue
            pairs[keyHash] = pairs[keyHash] == valueHash ? nil : valueHash
        }
    }
}
