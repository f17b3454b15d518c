import Access
import Daemon

/// Tells clients where the OpenStack services are: the node's URLs, and its files `clouds.yaml` and `openrc`.
package struct ClientSettings: Sendable {
    package let places: MemberPlaces
    package let proxy: ProxyAssembly
    package let directory: ClusterDirectory
    /// The cloud port.
    package let port: Int

    package init(places: MemberPlaces, proxy: ProxyAssembly, directory: ClusterDirectory, port: Int) {
        self.places = places
        self.proxy = proxy
        self.directory = directory
        self.port = port
    }

    package var origin: String { places.frontend.cloudOrigin ?? origin(atPort: port) }

    /// Never the store's public URL, at which the dashboard is refused.
    package var dashboardURL: String { "\(places.frontend.cloudPublicURL ?? origin(atPort: port))/dashboard/" }

    /// Where clients sign in.
    private var url: String { "\(origin)/identity" }

    /// Of the URLs that no public URL replaces.
    package var host: String { proxy.cloudVirtualIP ?? places.clientHost.current }

    package func origin(atPort port: Int) -> String { "\(places.encryption.scheme)://\(Quoting.authority(host, port))" }

    /// - Parameter password: of the first user.
    package func write(password: String) throws {
        let hasPublicURL = places.frontend.cloudOrigin != nil
        let authority =
            try places.encryption == .own ? ClientCertificates.trustFile(directory, hasPublicURL: hasPublicURL) : nil
        try directory.secretFiles.write(Array(clouds(password, authority).utf8), to: directory.file("clouds.yaml"))
        try directory.secretFiles.write(Array(variables(password, authority).utf8), to: directory.file("openrc"))
    }

    /// For `openstack --os-cloud ringfort`, with `OS_CLIENT_CONFIG_FILE`.
    private func clouds(_ password: String, _ authority: String?) -> String {
        """
        clouds:
          ringfort:
            auth:
              auth_url: \(url)/v3
              username: admin
              password: \(Quoting.yaml(password))
              project_name: admin
              user_domain_id: default
              project_domain_id: default
            region_name: RegionOne
            identity_api_version: 3

        """ + (authority.map { "    cacert: \(Quoting.shell($0) == $0 ? $0 : Quoting.yaml($0))\n" } ?? "")
    }

    private func variables(_ password: String, _ authority: String?) -> String {
        """
        export OS_AUTH_URL=\(Quoting.shell(url + "/v3"))
        export OS_USERNAME=admin
        export OS_PASSWORD=\(Quoting.shell(password))
        export OS_PROJECT_NAME=admin
        export OS_USER_DOMAIN_ID=default
        export OS_PROJECT_DOMAIN_ID=default
        export OS_REGION_NAME=RegionOne
        export OS_IDENTITY_API_VERSION=3

        """ + (authority.map { "export OS_CACERT=\(Quoting.shell($0))\n" } ?? "")
    }
}
