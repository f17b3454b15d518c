import PlatformKit

/// The versions and capabilities of the metric API.
enum MetricDiscovery {
    struct Versions: Document {
        var build = ""
        var versions: [Version] = []
    }

    struct Version: Document {
        var id = "v1.0"
        var status = "CURRENT"
        var links: [LinkView] = []
    }

    struct Index: Document {
        var version = "1.0"
        var links: [LinkView] = []
    }

    struct Capabilities: Document {
        var aggregationMethods = Aggregation.names
    }

    static func routes(build: String) -> [Route] {
        [
            Route(.get, "/", .open) { (call: Call) in
                Versions(build: build, versions: [Version(links: [LinkView("self", "\(call.base)/v1/")])])
            },
            Route(.get, "/v1", .open) { (call: Call) in Index(links: [LinkView("self", "\(call.base)/v1")]) },
            Route(.get, "/v1/capabilities", .anybody("metric:get_capabilities")) { (_: Call) in Capabilities() },
        ]
    }
}

/// The versions and capabilities of the alarming API.
enum AlarmDiscovery {
    struct Versions: Document {
        static let envelope: Envelope = "versions"
        var values: [Version] = []
    }

    struct Version: Document {
        var id = "v2"
        var status = "stable"
        var links: [LinkView] = []
        var updated = "2013-02-13T00:00:00Z"
        @Field("media-types") var mediaTypes = [MediaType()]
    }

    struct MediaType: Document {
        var base = "application/json"
        var type = "application/vnd.openstack.telemetry-v2+json"
    }

    struct Capabilities: Document {
        var api = Features()
        var alarmStorage = Storage()
    }

    struct Features: Document {
        @Field("alarms:query:simple") var listsAlarms = true
        @Field("alarms:query:complex") var searchesAlarms = true
        @Field("alarms:history:query:simple") var listsHistory = true
        @Field("alarms:history:query:complex") var searchesHistory = true
    }

    struct Storage: Document {
        @Field("storage:production_ready") var isProductionReady = true
    }

    static let routes = [
        Route(.get, "/", .open) { (call: Call) in
            Versions(values: [Version(links: [LinkView("self", "\(call.base)/v2")])])
        },
        Route(.get, "/v2/capabilities", .anybody("telemetry:get_capabilities")) { (_: Call) in Capabilities() },
    ]
}
