import JSON
import PlatformKit
import Testing

struct DocumentTests {
    private enum Mode: String, FieldChoice { case fast, safe }

    private struct Common: Document, Equatable {
        var isOn = false
        @Field([.alias("display_name"), .maxLength(4)]) var name: String?

        func validate(_ coding: Coding) throws { if name == "evil" { throw InvalidField("It is reserved.") } }
    }

    /// Fields of several sizes and alignments follow each other.
    private struct Thing: Document, Equatable {
        var mode = Mode.safe
        @Field(.inline) var common: Common
        @Field(["X:isShared", .admin]) var isShared = false
        @Field([.range(1...9), .fixed]) var size: Int
        @Field([.maxCount(2), .each(.uuid)]) var owners: [ResourceID<Common>] = []
        @Field([.readOnly, .adminView]) var host = "here"
        @Field([.omitsNil, .time(.secondsWithZone)]) var due: Moment?
    }

    private func refusal<Value: FieldValue>(_ type: Value.Type, _ json: JSONValue) -> Fault? {
        var coding = Coding(.request)
        coding.isAdmin = false
        do { _ = try coding.reportingFaults { try Value(json: json, coding) } } catch { return error as? Fault }
        return nil
    }

    @Test func aRequestIsReadAndWrittenAgain() throws {
        let sent: JSONValue = ["size": "3", "display_name": "a", "is_on": "True", "due": "2030-01-31T15:05:00+01:00"]
        let thing = try Thing(json: sent, Coding(.request))
        #expect(thing.$size.isGiven && !thing.$isShared.isGiven)
        var coding = Coding(.response)
        coding.seesAll = false
        let shown: JSONValue = [
            "mode": "safe", "is_on": true, "name": "a", "X:isShared": false, "size": 3, "owners": [],
            "due": "2030-01-31T14:05:00Z",
        ]
        #expect(thing.json(coding) == shown)
        #expect(try Thing(responseBody: shown) == thing)
        #expect(thing.json(Coding(.response))["host"] == "here")
    }

    @Test(
        arguments: [
            ("size", 10), ("size", .null), ("mode", "slow"), ("name", "longer"), ("owners", ["x"]), ("host", "here"),
            ("due", "soon"), ("sizes", 1), ("is_on", 2),
        ] as [(String, JSONValue)])
    func aRefusalNamesTheField(_ name: String, _ value: JSONValue) throws {
        let fault = try #require(
            refusal(Thing.self, JSONValue(dictionaryLiteral: ("size", 1)).with([JSONMember(name, value)])))
        #expect(fault.status == 400 && fault.message.contains(name))
    }

    @Test func rulesDependOnTheUseAndTheCaller() {
        #expect(refusal(Thing.self, [:])?.message.contains("'size' is a required property") == true)
        #expect(refusal(Update<Thing>.self, [:]) == nil)
        #expect(refusal(Update<Thing>.self, ["size": 1])?.status == 400)
        #expect(refusal(Thing.self, ["size": 1, "name": "evil"])?.message.contains("reserved") == true)
        #expect(refusal(Thing.self, ["size": 1, "X:isShared": false]) == nil)
        #expect(refusal(Thing.self, ["size": 1, "X:isShared": true])?.status == 403)
    }

    @Test func aPrefixMayBeLeftOutButNotMadeUp() throws {
        let coding = Coding(.request, dialect: Dialect { $0.toleratesSpelling = true })
        #expect(try Thing(json: ["size": 1, "is_shared": true], coding).isShared)
        #expect(throws: InvalidField.self) { try Thing(json: ["size": 1, "X:name": "a"], coding) }
    }

    @Test func mergingTakesOnlyWhatIsGiven() throws {
        var thing = try Thing(json: ["size": 1, "name": "a", "X:isShared": true], Coding(.request))
        thing.merge(try Update<Thing>(json: ["name": .null], Coding(.request)).fields)
        #expect(thing.common.name == nil && thing.size == 1 && thing.isShared)
    }

    @Test func whatAnInitializerAssignsIsSent() {
        struct Assigned: Document {
            @Field var count = 1
            @Field var note: String?

            init() {}

            init(count: Int) {
                self.init()
                self.count = count
                note = nil
            }
        }
        struct Memberwise: Document {
            @Field var count = 1
        }
        #expect(Update(Assigned(count: 1)).requestBody() == ["count": 1, "note": .null])
        #expect(Memberwise(count: 2).requestBody() == ["count": 2] && Memberwise().requestBody() == [:])
    }

    @Test func aResponseWithoutARequiredFieldIsAnError() {
        #expect(throws: Fault.self) { try Thing(responseBody: Thing().json(Coding(.response))) }
    }
}
