import PlatformKit

/// A page of alarms or changes that meet conditions, each a triple of `q.field`, `q.op` and `q.value`.
struct ConditionQuery: Query {
    private static let aliases = ["project": "project_id", "user": "user_id"]

    @Field(.inline) var page: ListQuery
    @Field("q.field") var fields: [String] = []
    @Field(["q.op", .each(.reads("", as: "eq"))]) var operators: [String] = []
    @Field("q.value") var values: [String] = []

    var terms: [UserExpression.Term] {
        zip(fields, zip(operators, values)).map { field, rest in (Self.aliases[field] ?? field, rest.0, rest.1) }
    }

    mutating func validate(_ coding: Coding) throws {
        if operators.isEmpty { operators = fields.map { _ in "eq" } }
        guard fields.count == values.count, operators.count == fields.count else {
            throw Fault.input("q.field, q.op and q.value must come in triples")
        }
    }
}

/// The parameters of the list of alarms.
struct AlarmQuery: Query {
    @Field(.inline) var conditions: ConditionQuery
    /// A condition can set it too.
    @Field(.trueUnlessNo) var allProjects = false

    mutating func validate(_ coding: Coding) throws {
        for (field, op, value) in conditions.terms {
            guard field != "timestamp", field != "project_id" || op == "eq" else {
                throw Fault.input("alarms cannot be listed by timestamp, and by project_id only with eq")
            }
            if field == "all_projects", (try? Bool(json: value.stored, coding)) == true { allProjects = true }
        }
    }
}

/// A search for alarms or changes. The strings contain JSON.
struct AlarmSearchRequest: Document {
    @Field([.ignoresNull, .bytes(0...Limits.filterBytes)]) var filter = "null"
    @Field([.ignoresNull, .bytes(0...Limits.filterBytes)]) var orderby = "null"
    @Field(.atLeast(1)) var limit: Int?
}
