import JSON
import PlatformKit

/// Something that a user can do: a form, if any, and the calls that carry it out. With `link`, only a link.
struct Action: Sendable {
    /// What is too particular to be described as calls.
    enum Handler: String {
        case deleteObjects = "delete-objects"
        case restoreSnapshot = "restore-snapshot"
        case shareObject = "share-object"
        case saveSettings = "save-settings"
        case saveRule = "save-rule"
        case removeRule = "remove-rule"
        case openAccount = "open-account"
        case changeHardware = "change-hardware"
        case chooseSizes = "choose-sizes"
        case createBalancer = "create-balancer"
        case deleteBalancer = "delete-balancer"
    }

    /// A dry run, whose result the user sees before the action is carried out.
    struct Preview {
        let call: APICall
        let row: Template
        /// Lists in the response: of what would be destroyed, and of the rest.
        let losses, others: [Labeled]

        init(_ definition: Definition) throws {
            guard let call = try definition.call("do") else { throw DefinitionError("the preview does nothing") }
            self.call = call
            row = try Template(try definition.required("row"))
            losses = try definition.labeled("losses")
            others = try definition.labeled("others")
        }
    }

    /// How much of a quota is used, and its limit, in the response to a call.
    struct Quota {
        let call: APICall
        let used, limit: Template
    }

    let id: String
    let title: String
    let icon: String?
    let help: Template?
    let service: String?
    /// Whether it belongs to the list and not to one resource.
    let isForList: Bool
    /// Whether it is a button of its own on a detail page, and not in the menu.
    let isProminent: Bool
    /// Whether it deletes: it is confirmed first, and applies to several resources at once.
    let removes: Bool
    /// Whether it applies to several resources at once.
    let isBulk: Bool
    /// The title of its menu on a detail page, if that is not the general one.
    let menu: String?
    /// The tab of a detail page on which it is a button.
    let tab: String?
    /// Who is offered it. The API decides who may.
    let audience: Condition
    let condition: Condition
    let link: Template?
    /// While it is used up, the button is disabled.
    let quota: Quota?
    /// Its response is `$loaded` for the form's defaults.
    let load: APICall?
    let fields: [Field]
    let calls: [APICall]
    let handler: Handler?
    /// What `saveRule` saves.
    let rule: BodyTemplate?
    let preview: Preview?
    /// Where the form's file goes afterwards, with `$id` for the resource. Its `undo` follows a failure.
    let upload: APICall?
    let message: Template
    /// The page to open afterwards.
    let destination: Template?
    /// Values that are shown once afterwards, and the names under which they can be saved.
    let results: [Labeled]
    let fileNames: [Template]

    init(_ definition: Definition, service: String?) throws {
        id = try definition.required("id")
        title = try definition.required("title")
        icon = definition.string("icon")
        help = try definition.template("help")
        self.service = service
        isForList = definition.flag("list")
        isProminent = definition.flag("prominent")
        removes = definition.flag("removes")
        isBulk = removes || definition.flag("bulk")
        menu = definition.string("menu")
        tab = definition.string("tab")
        rule = try definition["rule"].map(BodyTemplate.init)
        preview = try definition.object("preview", Preview.init)
        audience = try definition.condition("for", or: "$member")
        condition = try definition.condition("when")
        link = try definition.template("link")
        load = try definition.call("load")
        fields = try definition.list("fields", Field.init)
        calls = try (definition["do"]?.elements ?? []).map(APICall.init)
        handler = definition.string("handler").flatMap(Handler.init)
        upload = try definition.call("upload")
        message = try definition.template("done", or: removes ? "Deleted {$name}." : "Saved {$name}.")
        destination = try definition.template("then")
        results = try definition.labeled("results")
        fileNames = try (definition["file"]?.elements ?? []).map { try Template($0.plain) }
        quota = try definition["quota"].map { json in
            let parts = json.elements.map(\.plain)
            guard parts.count == 3 else { throw DefinitionError("a quota is a request, the use and the limit") }
            return Quota(
                call: try APICall(.string(parts[0])), used: try Template(parts[1]), limit: try Template(parts[2]))
        }
        guard (rule != nil) == (handler == .saveRule) else { throw DefinitionError("save-rule and rule go together") }
        guard link != nil || handler != nil || upload != nil || destination != nil || !calls.isEmpty else {
            throw DefinitionError("the action does nothing")
        }
    }

    /// Otherwise one click carries it out.
    var hasForm: Bool { removes || help != nil || !fields.isEmpty || !results.isEmpty }
}

/// One input of a form.
struct Field: Sendable {
    enum Kind: String {
        case text, password, number, date, checkbox, select, checks, textarea, file
        /// Lines of `key=value`, which become an object.
        case pairs
        /// Text files that the page's script has read, as an object of names and contents.
        case files
    }

    /// Choices that come from an API, or from a list that the page has.
    struct Source {
        let call: APICall?
        let list: Template?
        let key, label: Template
        let filter: Condition
        /// Which are chosen at first.
        let preset: Condition?
        let order: Template?
    }

    /// As the API calls it, so that an error that names it is shown beside it.
    let name: String
    let label: String
    let kind: Kind
    let help: String?
    let isRequired: Bool
    /// Whether a link may fill it in. Others could hide a value in a form that looks as usual.
    let isLinkable: Bool
    /// Whether it is folded away at first.
    let isAdvanced: Bool
    let condition: Condition
    let initial: Template?
    let example: Template?
    let range: ClosedRange<Int>
    /// ASCII characters that the value must not contain.
    let refused: String
    /// The field that it must equal. It is not part of `$form`.
    let confirmed: String?
    /// What must hold for the form if the field is filled in, and the message if it does not.
    let requirement: (condition: Condition, message: String)?
    let choices: [Labeled]
    let source: Source?
    /// The label of choosing nothing; for a required field, what to do if there are no choices.
    let noneLabel: String?
    /// Where to go if there are no choices.
    let noneLink: Labeled?

    init(_ definition: Definition) throws {
        name = try definition.required("name")
        label = try definition.required("label")
        choices = try definition.labeled("choices")
        let (call, list) = (try definition.call("from"), try definition.template("among"))
        if call == nil, list == nil {
            source = nil
        } else {
            source = Source(
                call: call, list: list, key: try definition.template("key", or: "{id}"),
                label: try definition.template("option", or: "{name??id|unnamed|familiar}"),
                filter: try definition.condition("where"),
                preset: try definition.string("preset").map(Condition.init), order: try definition.template("order"))
        }
        let usual = source == nil && choices.isEmpty ? "text" : "select"
        guard let kind = Kind(rawValue: definition.string("type") ?? usual) else {
            throw DefinitionError("unknown type")
        }
        self.kind = kind
        help = definition.string("help")
        isRequired = definition.flag("required")
        isLinkable = definition.flag("linkable")
        isAdvanced = definition.flag("advanced")
        condition = try definition.condition("when")
        initial = try definition.template("value")
        example = try definition.template("example")
        range = (definition["min"]?.integer ?? 0)...(definition["max"]?.integer ?? Int(Int32.max))
        noneLabel = definition.string("none")
        noneLink = try definition.labeled("none_link").first
        refused = definition.string("refuse") ?? ""
        confirmed = definition.string("confirms")
        requirement = try definition.string("needs").map { (try Condition($0), try definition.required("unmet")) }
    }

    /// The current value if it has line breaks and was left as it is. Browsers drop them from a one-line input.
    func unchanged(_ entered: [String], in scope: Scope) -> JSONValue? {
        guard kind == .text, let current = initial?.value(in: scope).string else { return nil }
        let shown = current.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        guard shown.count < current.utf8.count, shown.elementsEqual((entered.first ?? "").utf8) else { return nil }
        return .string(current)
    }

    /// The value of what was entered; null if nothing was. Throws with a message for the user.
    func value(of entered: [String]) throws(Fault) -> JSONValue {
        if kind == .checkbox { return .bool(!entered.isEmpty) }
        guard let text = entered.first else {
            guard !isRequired else { throw .invalid("This is required.") }
            return .null
        }
        guard choices.isEmpty || choices.contains(where: { $0.label == text }) else {
            throw .invalid("Choose one of the options.")
        }
        guard !text.utf8.contains(where: refused.utf8.contains) else { throw .invalid("It cannot contain \(refused).") }
        switch kind {
        case .text, .password, .select, .file, .checkbox: return .string(text)
        case .checks: return .array(entered.map { .string($0) })
        case .textarea: return .string(text.replacing("\r\n", with: "\n"))
        case .date:
            guard Moment.seconds(text + "T00:00:00Z") != nil else { throw .invalid("Enter a date as YYYY-MM-DD.") }
            return .string(text + "T00:00:00Z")
        case .number:
            guard let number = Int(text), range.contains(number) else {
                let (low, high) = (Format.number(Double(range.lowerBound)), Format.number(Double(range.upperBound)))
                throw .invalid("Enter a whole number from \(low) to \(high).")
            }
            return .integer(number)
        case .files:
            guard let files = (try? JSONValue(parsing: Array(text.utf8), depthLimit: 2))?.members,
                files.allSatisfy({ $0.value.string != nil })
            else { throw .invalid("The files could not be read. Choose them again.") }
            return .object(files)
        case .pairs:
            var (members, names): ([JSONMember], Set<Substring>) = ([], [])
            for line in text.split(whereSeparator: \.isNewline) {
                let sides = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                guard sides.count == 2, !sides[0].isEmpty, names.insert(sides[0]).inserted else {
                    throw .invalid("Write one key=value on each line, and each key once.")
                }
                members.append(JSONMember(String(sides[0]), .string(String(sides[1]))))
            }
            return .object(members)
        }
    }
}
