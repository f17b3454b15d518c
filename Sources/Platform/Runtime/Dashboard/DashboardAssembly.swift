import Access
import Daemon
import Dashboard
import Glibc
import HTTPServer
import Identity
import Logging
import NIOCore

extension Dashboard {
    /// The dashboard in front of the cloud's APIs. `http` is the configuration of the cloud port.
    static func open(
        before cloud: any HTTPApplication, beside proxy: ProxyAssembly, identity: IdentityService, store: StoreAccess,
        directory: ClusterDirectory, hasOwnAuthority: Bool, clientHost: ClientHost, aliases: [String: String],
        http: HTTPConfiguration, group: any EventLoopGroup, logger: Logger
    ) throws -> Dashboard {
        let access = IdentityAccess(
            renew: { try identity.renew($0, since: $1) }, memberName: { try identity.name(ofUser: $0, in: $1) },
            providers: { try identity.browserProviders() })
        var configuration = DashboardConfiguration(
            key: try directory.open().accessKey.derive("dashboard"), http: http, recorder: proxy.frontend.recorder,
            identity: access, store: store)
        if hasOwnAuthority {
            configuration.authority = try AtomicFile.read(ClientCertificates.authorityFile(directory), limit: 1 << 20)
        }
        configuration.hasProjects = { try identity.storeUsers.hasProjects($0) }
        configuration.aliases = aliases
        configuration.audit = proxy.frontend.audit
        configuration.publicOrigin = proxy.frontend.settings.cloudPublicURL
        configuration.storeOrigin = proxy.frontend.settings.publicURL
        if configuration.storeOrigin == nil { configuration.shareable = { clientHost.shareable($0) } }
        #if DEBUG
            configuration.assetDirectory = getenv("DASHBOARD_ASSETS").map { String(cString: $0) }
        #endif
        return try Dashboard(configuration, cloud: cloud, store: proxy.application, group: group, logger: logger)
    }
}
