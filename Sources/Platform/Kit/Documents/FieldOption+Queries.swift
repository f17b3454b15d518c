import JSON

extension FieldOption {
    /// A query's boolean that is true unless it says no, as in `?cascade` and `?cascade=1`.
    package static let trueUnlessNo = convert(String.self) {
        "\(!["0", "false", "no", "off"].contains($0.lowercased()))"
    }
}
