import Encoding
import JSON

/// What a schedule keeps of one server, volume, database or bucket: all that any of these counts asks for.
package struct RetentionRule: StoredValue, Equatable {
    /// The newest ones.
    package var last: Int?
    /// The newest of each of so many days, weeks and months. Periods without any do not count.
    package var daily, weekly, monthly: Int?

    package init() {}

    /// How many it keeps once every count is reached.
    package func count(under timetable: Timetable, at now: Int64) -> Int {
        let span = max(7 * max(last ?? 0, daily ?? 0, weekly ?? 0), 31 * (monthly ?? 0)) + 7
        let today = timetable.day(of: now)
        var days: [Int64] = []
        // Weekdays repeat, so moving whole weeks ahead keeps the days after 1970.
        for day in (today...today + Int64(span / 7 + 1) * 7).reversed() where timetable.runs(on: day) {
            days += repeatElement(day, count: days.count < last ?? 0 ? timetable.minutes.count : 1)
        }
        return kept(ofDays: days).count
    }

    /// The indices of those to keep, given their local dates in days since 1970, newest first.
    package func kept(ofDays days: [Int64]) -> Set<Int> {
        func newest(_ count: Int?, of periods: [Int64]) -> ArraySlice<Int> {
            periods.indices.filter { $0 == 0 || periods[$0] != periods[$0 - 1] }.prefix(count ?? 0)
        }
        let dates = days.map { CivilDate(epochSeconds: $0 * Timetable.secondsPerDay) }
        // Weeks begin on Monday.
        return Set(days.indices.prefix(last ?? 0)).union(newest(daily, of: days))
            .union(newest(weekly, of: days.map { ($0 + 3) / 7 }))
            .union(newest(monthly, of: dates.map { Int64($0.year * 12 + $0.month) }))
    }
}
