package import Faults
import Foundation
import JSON

/// When a schedule runs. Times are seconds since 1970.
package struct Timetable: StoredValue, Equatable {
    /// In the order of ISO 8601.
    package enum Day: String, StoredValue, CaseIterable { case mon, tue, wed, thu, fri, sat, sun }

    package static let secondsPerDay: Int64 = 86_400
    private static let maxTimes = 96

    /// After local midnight, ascending.
    package let minutes: [Int]
    package let days: [Day]
    package let zone: String

    /// `times` are as in `02:30`; `*:30` stands for every hour. Without days, it runs on all.
    package init(times: [String], days: [String], zone: String) throws(Fault) {
        self.zone = try Self.zone(named: zone)
        minutes = Set(try times.map(Self.minutes).joined()).sorted()
        guard 1...Self.maxTimes ~= minutes.count else {
            throw Self.invalid("number of times", "It must be from 1 to \(Self.maxTimes).")
        }
        let chosen = try days.map(Self.days).joined()
        self.days = Day.allCases.filter { chosen.isEmpty || chosen.contains($0) }
    }

    private static func invalid(_ field: String, _ reason: String) -> Fault {
        .invalid("Invalid input for field/attribute \(field). \(reason)")
    }

    /// Other abbreviations are refused: IST and CST each name several zones, and EST has no summer time.
    private static func zone(named name: String) throws(Fault) -> String {
        let short = ["UTC", "GMT", "CET", "EET", "WET"]
        if name.utf8.count <= 64, name.contains("/"), TimeZone(identifier: name) != nil { return name }
        guard
            let zone = (short + TimeZone.knownTimeZoneIdentifiers).first(where: { $0.lowercased() == name.lowercased() }
            ),
            TimeZone(identifier: zone) != nil
        else {
            throw invalid(
                "time_zone", "It must be \(short.joined(separator: ", ")) or a name such as Europe/Dublin.")
        }
        return zone
    }

    /// `mon`, `Monday`, `mon-fri`, `sat..sun`, `daily`, `weekdays` or `weekends`.
    private static func days(in text: String) throws(Fault) -> [Day] {
        let words = ["daily": "mon-sun", "*": "mon-sun", "weekdays": "mon-fri", "weekends": "sat-sun"]
        let names = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
        let ends = (words[text.lowercased()] ?? text.lowercased()).replacing("..", with: "-")
            .split(separator: "-", omittingEmptySubsequences: false)
            .map { end in names.firstIndex { end.count >= 3 && $0.hasPrefix(end) } }
        guard ends.count <= 2, let first = ends[0], let last = ends[ends.count - 1] else {
            throw invalid(
                "days",
                "'\(text.prefix(20))' is not a day such as mon or monday, a range such as mon-fri, or one of daily, "
                    + "weekdays and weekends.")
        }
        return (0...(last - first + 7) % 7).map { Day.allCases[(first + $0) % 7] }
    }

    /// - Parameter day: since 1970, which began on a Thursday.
    func runs(on day: Int64) -> Bool { days.contains(Day.allCases[Int((day % 7 + 10) % 7)]) }

    /// 1 if it runs daily, and 7 if weekly.
    package var maxDaysBetweenRuns: Int {
        let twoWeeks = (0..<14).filter { runs(on: Int64($0)) }
        return zip(twoWeeks.dropFirst(), twoWeeks).map { $0 - $1 }.max() ?? 7
    }

    private static func minutes(of text: String) throws(Fault) -> [Int] {
        let fields = text.split(separator: ":", omittingEmptySubsequences: false)
        let numbers = fields.map { $0.count <= 2 && $0.allSatisfy(\.isNumber) ? Int($0) : nil }
        guard fields.count == 2, fields[1].count == 2, let minute = numbers[1], minute < 60,
            fields[0] == "*" || numbers[0] ?? 24 < 24
        else { throw invalid("times", "'\(text.prefix(20))' is not a time such as 02:30, 14:00 or *:15.") }
        return (numbers[0].map { [$0] } ?? Array(0..<24)).map { $0 * 60 + minute }
    }

    package var times: [String] {
        minutes.map { "\(String(100 + $0 / 60).dropFirst()):\(String(100 + $0 % 60).dropFirst())" }
    }

    /// The local date, in days since 1970.
    package func day(of time: Int64) -> Int64 { (time + offset(at: time)) / Self.secondsPerDay }

    /// The first run after a time.
    package func next(after time: Int64) -> Int64 {
        let today = day(of: time)
        for day in today - 1...today + 8 where runs(on: day) {
            let runs = minutes.map { moment(ofLocal: day * Self.secondsPerDay + Int64($0) * 60) }
            if let first = runs.filter({ $0 > time }).min() { return first }
        }
        return time + Self.secondsPerDay
    }

    /// A local time that occurs twice is the first. One that is skipped is when it would have been without the change.
    private func moment(ofLocal local: Int64) -> Int64 {
        let candidates = [-1, 1].map { local - offset(at: local + $0 * Self.secondsPerDay) }
        return candidates.first { $0 + offset(at: $0) == local } ?? candidates[0]
    }

    private func offset(at time: Int64) -> Int64 {
        Int64(TimeZone(identifier: zone)?.secondsFromGMT(for: Date(timeIntervalSince1970: Double(time))) ?? 0)
    }
}
