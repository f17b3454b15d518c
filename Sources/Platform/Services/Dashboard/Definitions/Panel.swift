import JSON
import PlatformKit

/// The panels of all services. Documentation/design/dashboard-panels.md describes their files.
struct Panels: Sendable {
    private(set) var all: [Panel] = []
    private(set) var navigation: [NavigationGroup] = []
    /// The panel for each word by which the APIs' messages and templates call a kind of resource.
    private(set) var nouns: [String: String] = [:]
    /// The `OpenStack-API-Version` header for each first segment of a path.
    private(set) var versions: [String: String] = [:]

    init(_ files: [(path: String, text: String)]) throws {
        var additions: [(Panel) -> Panel] = []
        for file in files {
            do {
                let json = try JSONValue(parsing: Array(file.text.utf8), depthLimit: 24)
                let rest = JSONValue.object((json.members ?? []).filter { $0.name != "fragments" })
                try Definition.read(try Definition.expanded(rest, fragments: json["fragments"] ?? .null)) {
                    definition in
                    let service = definition.string("service")
                    for member in definition["versions"]?.members ?? [] { versions[member.name] = member.value.plain }
                    for member in definition["nouns"]?.members ?? [] { nouns[member.name] = member.value.plain }
                    navigation += try definition.list("navigation", NavigationGroup.init)
                    all += try definition.list("panels") { try Panel($0, service: service) }
                    additions += try definition.list("additions") { try Self.addition($0, service: service) }
                }
            } catch { throw DefinitionError("\(file.path): \(error)") }
        }
        var named = navigation.flatMap(\.entries).flatMap(\.panels) + Array(nouns.values)
        named += all.flatMap(\.tasks).map(\.panel) + all.compactMap(\.panelForAll)
        if let id = named.first(where: { self[$0] == nil }) { throw DefinitionError("\(id): unknown panel") }
        if let panel = all.first(where: { panel in all.count { $0.id == panel.id } > 1 }) {
            throw DefinitionError("\(panel.id): two panels have this id")
        }
        all = all.map { panel in additions.reduce(panel) { $1($0) } }
        for panel in all {
            let tabs = panel.sections.compactMap(\.tab) + panel.actions.compactMap(\.tab)
            if let tab = tabs.first(where: { tab in !panel.tabs.contains { $0.label == tab } }) {
                throw DefinitionError("\(panel.id): unknown tab \(tab)")
            }
        }
    }

    /// The link in the navigation that leads to a panel. Without one, the panel is reached only from others.
    func entry(of id: String) -> NavigationGroup.Entry? {
        navigation.flatMap(\.entries).first { $0.panels.contains(id) }
    }

    subscript(id: String) -> Panel? { all.first { $0.id == id } }

    /// What a service adds to the panel of another.
    private static func addition(_ definition: Definition, service: String?) throws -> (Panel) -> Panel {
        let id = try definition.required("to")
        let actions = try definition.list("actions") { try Action($0, service: service) }
        let shortcuts = try definition.list("shortcuts") { try Action($0, service: service) }
        let sections = try definition.list("sections") { try Section($0, service: service) }
        return { panel in
            guard panel.id == id else { return panel }
            var panel = panel
            panel.actions.insert(contentsOf: actions, at: panel.actions.firstIndex(where: \.removes) ?? 0)
            panel.shortcuts += shortcuts
            let place = panel.tabs.isEmpty ? panel.sections.prefix { $0.service != nil }.count : panel.sections.count
            panel.sections.insert(contentsOf: sections, at: place)
            return panel
        }
    }
}

/// One kind of resource with its list, its detail page and its actions; without `list`, a single page.
struct Panel: Sendable {
    let id: String
    let title: String
    let icon: String
    let help: String?
    let emptyHelp: String?
    /// The panel whose rows are shown below an empty list.
    let emptyTable: String?
    /// The type that the catalog must have.
    let service: String?
    let condition: Condition
    let list, show: APICall?
    /// Without `show`: a shorter list than `list` that has the resource `$id`.
    let find: APICall?
    /// In place of `list`: the panels whose running and failed rows it gathers.
    let tasks: [TaskSource]
    /// The panel that lists the resources of all projects, if this one cannot.
    let panelForAll: String?
    /// Its response is `$loaded` for the columns; on a single page, a variable for all sections.
    let load: APICall?
    /// Inputs above the list, whose values are `$filter`.
    let filters: [Field]
    /// What is shown above the list.
    let summary: [Section]
    /// Whether the API takes `limit` and `marker`.
    let isPaged: Bool
    /// Whether the list is for days that the user chooses.
    let hasPeriod: Bool
    /// Whether the API's pages hold partial sums, so that rows with the same key have to be added up.
    let isSummed: Bool
    /// A second report whose rows are added to those sums.
    let plus: APICall?
    let filter: Condition
    /// What the rows of a list that is not paged are sorted by.
    let order: Template?
    let key, name: Template
    /// Where a row leads, if not to its detail page.
    let link: Template?
    let status: Template?
    /// The project of a resource. With it, administrators can list those of all projects.
    let owner: Template?
    let forAll: AllProjectsTable?
    /// The label and address of the page above a detail page, if that is not the list.
    let up: [Template]
    let columns, facts: [Labeled]
    /// The columns of an export, if they differ.
    let exported: [Labeled]
    let isLive: Bool
    /// What a detail page begins with, on every tab.
    let lead: [Section]
    /// The ids and titles of a detail page's tabs. The first has the facts, and the sections that name no tab.
    let tabs: [Labeled]
    /// With it, the overview reports on these resources.
    let health: Health?
    var actions, shortcuts: [Action]
    var sections: [Section]

    init(_ definition: Definition, service: String?) throws {
        id = try definition.required("id")
        title = try definition.required("title")
        icon = definition.string("icon") ?? "list"
        help = definition.string("help")
        emptyHelp = definition.string("empty")
        emptyTable = definition.string("empty_table")
        self.service = service
        condition = try definition.condition("when", or: "$project")
        list = try definition.call("list")
        tasks = try definition.list("tasks", TaskSource.init)
        panelForAll = definition.string("all")
        show = try definition.call("show")
        find = try definition.call("find")
        load = try definition.call("load")
        filters = try definition.list("filters", Field.init)
        summary = try definition.list("summary") { try Section($0, service: nil) }
        exported = try definition.labeled("export")
        isPaged = definition.flag("paged")
        hasPeriod = definition.flag("period")
        isSummed = definition.flag("summed")
        plus = try definition.call("plus")
        filter = try definition.condition("where")
        order = try definition.template("order")
        key = try definition.template("key", or: "{id}")
        name = try definition.template("name", or: "{name??id|unnamed}")
        link = try definition.template("link")
        status = try definition.template("status")
        owner = try definition.template("owner")
        forAll = try definition.object("for_all", AllProjectsTable.init)
        up = try (definition["up"]?.array ?? []).map { try Template($0.plain) }
        columns = try definition.labeled("columns")
        facts = try definition.labeled("facts")
        isLive = definition["live"]?.bool ?? true
        lead = try definition.list("lead") { try Section($0, service: nil) }
        tabs = try definition.labeled("tabs")
        health = try definition.object("health", Health.init)
        actions = try definition.list("actions") { try Action($0, service: nil) }
        shortcuts = try definition.list("shortcuts") { try Action($0, service: nil) }
        sections = try definition.list("sections") { try Section($0, service: nil) }
    }

    var isList: Bool { list != nil || !tasks.isEmpty || id == AllBuckets.panel }
    var hasDetails: Bool { !facts.isEmpty || !sections.isEmpty }

    /// The title within a sentence. An abbreviation keeps its capitals.
    var noun: String {
        let isAbbreviation = title.prefix { $0 != " " }.dropFirst().contains(where: \.isUppercase)
        return isAbbreviation ? title : title.prefix(1).lowercased() + title.dropFirst()
    }
}

/// How a panel's table differs while it lists all projects.
struct AllProjectsTable: Sendable {
    /// The labels of the columns that make room.
    let omitted: [String]
    let columns: [Labeled]
    /// Its response is a variable for the columns.
    let load: APICall?

    init(_ definition: Definition) throws {
        omitted = (definition["without"]?.array ?? []).map(\.plain)
        columns = try definition.labeled("columns")
        load = try definition.call("load")
    }
}

/// How the overview tells which resources of a panel work and which have failed.
struct Health: Sendable {
    /// Without it, a resource has failed if its status is a bad one.
    let failed: Condition?
    let cause: Template
    /// Those that work are counted if `word` says what they do, such as "running".
    let working: Condition
    let word: String?

    init(_ definition: Definition) throws {
        failed = try definition.string("failed").map(Condition.init)
        cause = try definition.template("cause", or: "")
        working = try definition.condition("working")
        word = definition.string("word")
    }
}

/// A part of a detail page.
struct Section: Sendable {
    enum Content {
        /// The rows of another panel, which sees this page's resource as `$parent`.
        case table(panel: String)
        case meters([Meter])
        case text(Template)
        /// The cause of a failure; nothing is shown while it is empty.
        case alert(Template)
        case facts([Labeled])
        case plots([PlotDefinition])
        case bars(BarsDefinition)
        case custom(CustomView)
    }

    struct Meter {
        let label: String
        let used, limit: Template
        let unit: String
        /// For what is no quota: shown in place of the limit, which may be reached without harm.
        let caption: Template
    }

    /// What is too particular to be described as data.
    enum CustomView: String {
        case folder, preview, topology, console, health, ssh, capacity
    }

    let title: Template?
    let tab: String?
    /// Whether a table or facts are left out while there are none.
    let isOptional: Bool
    /// Whether it is folded away at the end of the page, with the other quotas.
    let isQuota: Bool
    /// Whether a table has the rows of all projects for an administrator.
    let isOfAllProjects: Bool
    let service: String?
    let condition: Condition
    /// Its response replaces the page's resource.
    let call: APICall?
    let content: Content

    init(_ definition: Definition, service: String?) throws {
        title = try definition.template("title")
        tab = definition.string("tab")
        isOptional = definition.flag("optional")
        isQuota = definition.flag("quota")
        isOfAllProjects = definition.flag("all")
        self.service = service
        condition = try definition.condition("when")
        call = try definition.call("request")
        if let panel = definition.string("table") {
            content = .table(panel: panel)
        } else if let text = try definition.template("text") {
            content = .text(text)
        } else if let cause = try definition.template("alert") {
            content = .alert(cause)
        } else if definition["facts"] != nil {
            content = .facts(try definition.labeled("facts"))
        } else if let meters = definition["meters"]?.members {
            content = .meters(
                try meters.map { meter in
                    let parts = meter.value.elements.map(\.plain) + ["", "", "", ""]
                    return Meter(
                        label: meter.name, used: try Template(parts[0]), limit: try Template(parts[1]), unit: parts[2],
                        caption: try Template(parts[3]))
                })
        } else if let view = definition.string("view").flatMap(CustomView.init) {
            content = .custom(view)
        } else if definition["plots"] != nil {
            content = .plots(try definition.list("plots", PlotDefinition.init))
        } else if let bars = definition["bars"] {
            content = .bars(try Definition.read(bars, BarsDefinition.init))
        } else {
            throw DefinitionError("the section has no content")
        }
    }
}
