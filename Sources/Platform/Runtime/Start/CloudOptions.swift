package import ArgumentParser
import NodeCommands
import Proxy

/// The options of `up` and `join` that start the OpenStack services.
package struct CloudOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Also run the OpenStack services on this port (5000 is usual; 0 picks a free port).",
            discussion: """
                Client settings are written to DIR/clouds.yaml and DIR/openrc, and the object store accepts the \
                identity service's tokens. Remembered for later starts.
                """, valueName: "port"))
    package var cloudPort: Int?

    @Option(
        help: ArgumentHelp(
            "Keep the services' data in your own PostgreSQL: postgresql://user:password@host/name.",
            discussion: """
                Without it, one node uses SQLite, and several run PostgreSQL themselves. \
                The password can also come from a file (postgresql://user@host/name?passfile=/etc/ringfort/pgpass) or \
                from PGPASSWORD. The SQLite databases in DIR/cloud are imported once; "sqlite" switches back to them, \
                and they catch up with the newest backup. Remembered for later starts.
                """, valueName: "url"))
    package var cloudDatabase: String?

    @Option(
        help: ArgumentHelp(
            "The URL at which clients reach the OpenStack services (default: --public-url).",
            discussion: "Used in the service catalog, openrc and clouds.yaml. Remembered; \"none\" clears it.",
            valueName: "url"))
    var cloudPublicUrl: String?

    @Option(
        help: ArgumentHelp(
            "An unused IPv4 address at which clients reach the cloud, whichever node is lost.",
            discussion: "Sets cloud.virtual-ip for the whole cluster; \"none\" clears it. Needs root and keepalived.",
            valueName: "address"))
    package var virtualIp: String?

    @OptionGroup package var host: HostOptions

    package var choosesSQLite: Bool { cloudDatabase?.lowercased() == "sqlite" }

    package func validate() throws {
        if let cloudPort { try checkPort(cloudPort, "--cloud-port") }
        _ = try FrontendOptions.origin(cloudPublicUrl, "--cloud-public-url")
        if let virtualIp, virtualIp.lowercased() != "none", Setting.cloudVirtualIP.problem(with: virtualIp) != nil {
            throw ValidationError("--virtual-ip is an IPv4 address, or none")
        }
        guard let cloudDatabase, !choosesSQLite else { return }
        guard OptionValues.isPostgreSQL(cloudDatabase) else {
            throw ValidationError(
                "--cloud-database is sqlite, or postgresql://user:password@host/name with %23 for a # in it")
        }
    }

    /// Records the port and public URL in `file`, and returns the options of this start; `nil` without the services.
    ///
    /// The database's URL is recorded only after the services have reached the server.
    package func settle(_ file: inout MemberFile) throws -> CloudRun.Options? {
        file.cloudPort = cloudPort ?? file.cloudPort
        if cloudPublicUrl != nil {
            file.frontend.cloudPublicURL = try FrontendOptions.origin(cloudPublicUrl, "--cloud-public-url")
        }
        guard file.cloudPort != nil || cloudDatabase == nil else {
            throw CommandError("--cloud-database requires --cloud-port")
        }
        guard file.cloudPort != nil || virtualIp == nil else {
            throw CommandError("--virtual-ip requires --cloud-port")
        }
        guard !file.usesControlPlane || cloudDatabase == nil else {
            throw CommandError("the cloud's rows are in the cluster's own PostgreSQL: start without --cloud-database")
        }
        let database = choosesSQLite || file.usesControlPlane ? nil : cloudDatabase ?? file.cloudDatabase
        guard ServiceRegistry.mayShareDatabase || database == nil && !file.usesControlPlane else {
            throw StoreOnlyHost.lacks("PostgreSQL")
        }
        return file.cloudPort.map { port in
            CloudRun.Options(
                port: port, database: database, isDatabaseKnown: database != nil && database == file.cloudDatabase,
                mayGrow: !choosesSQLite && ServiceRegistry.mayShareDatabase, virtualIP: virtualIp)
        }
    }

    package init() {}
}
