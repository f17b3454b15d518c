import Encoding

/// The dates of the S3 API.
enum S3Text {
    /// Such as `2030-01-31T14:05:00Z`.
    static func date(_ seconds: Int64) -> String {
        let date = CivilDate(epochSeconds: seconds)
        let parts = [date.month, date.day, date.hour, date.minute, date.second].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "\(date.year)-\(parts[0])-\(parts[1])T\(parts[2]):\(parts[3]):\(parts[4])Z"
    }

    /// Reads a date in UTC, without its fraction.
    static func seconds(_ date: String) -> Int64? {
        let parts = date.prefix(19).split { "-T:".contains($0) }.compactMap { Int($0) }
        guard parts.count == 6, parts[0] <= 9999 else { return nil }
        return CivilDate(
            year: parts[0], month: parts[1], day: parts[2], hour: parts[3], minute: parts[4], second: parts[5]
        )?.epochSeconds
    }
}
