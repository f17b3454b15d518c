import JSON

/// Numbers and documents as people read them.
enum Format {
    /// With thousands separators, and a decimal place below 100 where there is one.
    static func number(_ value: Double) -> String {
        let scale: Double = abs(value) < 1 ? 100 : abs(value) < 100 ? 10 : 1
        let rounded = (value * scale).rounded() / scale
        guard let whole = Int(exactly: rounded) else { return "\(rounded)" }
        var digits = Array(String(whole.magnitude))
        for index in stride(from: digits.count - 3, to: 0, by: -3) { digits.insert(",", at: index) }
        return (whole < 0 ? "-" : "") + String(digits)
    }

    static func bytes(_ count: Double) -> String {
        var value = count
        for unit in ["B", "KiB", "MiB", "GiB", "TiB"] {
            if abs(value) < 1024 { return "\(number(value)) \(unit)" }
            value /= 1024
        }
        return "\(number(value)) PiB"
    }

    /// With its unit. Bytes get the prefix that suits them.
    static func amount(_ value: Double, unit: String) -> String {
        if let size = bytes(in: unit) { return bytes(value * size) + (unit == "B/s" ? "/s" : "") }
        return number(value) + (unit.first?.isLetter == true ? " " : "") + unit
    }

    /// `nil` for a unit that is not one of size.
    static func bytes(in unit: String) -> Double? {
        switch unit {
        case "B", "B/s", "bytes": 1
        case "MiB": 0x1p20
        case "GiB": 0x1p30
        default: nil
        }
    }

    /// `CREATE_COMPLETE` becomes "Create complete".
    static func sentence(_ name: String) -> String {
        let words = String(name.lowercased().map { $0 == "_" || $0 == "-" ? " " : $0 })
        return words == "ok" ? "OK" : words.prefix(1).uppercased() + words.dropFirst()
    }

    /// A plain name in place of one that the cloud has made up for a network, a router, a subnet or a flavor.
    static func familiar(_ name: String) -> String {
        switch name {
        case "auto_allocated_network": "Default network"
        case "auto_allocated_router": "Default router"
        case "auto_allocated_subnet_v4": "Default subnet"
        case "auto_allocated_subnet_v6": "Default IPv6 subnet"
        default: name.hasPrefix("sized-") && name.contains("c-") && name.contains("m-") ? "Custom" : name
        }
    }

    static func duration(_ seconds: Double) -> String {
        let units: [(seconds: Double, name: String)] = [(86_400, "d"), (3600, "h"), (60, "min")]
        let unit = units.first { seconds >= $0.seconds } ?? (1, "s")
        return "\(number((seconds / unit.seconds).rounded(.down))) \(unit.name)"
    }

    static func indented(_ json: JSONValue, by indent: String = "") -> String {
        let inner = indent + "  "
        if let elements = json.array, elements.contains(where: { $0.members != nil }) {
            return "[\n\(elements.map { inner + indented($0, by: inner) }.joined(separator: ",\n"))\n\(indent)]"
        }
        guard case .object(let members) = json, !members.isEmpty else { return json.text }
        let lines = members.map { "\(inner)\(JSONValue.string($0.name).text): \(indented($0.value, by: inner))" }
        return "{\n\(lines.joined(separator: ",\n"))\n\(indent)}"
    }

    /// One element on each line. Elements without children keep their content as it is.
    static func indented(xml: String) -> String {
        var (lines, depth): ([String], Int) = ([], 0)
        for piece in xml.split(separator: "<") {
            let isEnd = piece.hasPrefix("/")
            if isEnd { depth = max(depth - 1, 0) }
            if isEnd, let last = lines.last, !last.contains("</"), !last.hasSuffix("/>") {
                lines[lines.count - 1] += "<" + piece
            } else if !piece.hasPrefix("?") {
                lines.append(String(repeating: "  ", count: depth) + "<" + piece)
                if !isEnd, !piece.hasSuffix("/>") { depth += 1 }
            }
        }
        return lines.joined(separator: "\n")
    }
}
