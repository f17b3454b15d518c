# Web servers on a network of their own, behind a load balancer with a floating IP.
terraform {
  required_providers {
    openstack = { source = "terraform-provider-openstack/openstack" }
  }
}

variable "image" { default = "debian-13" }
variable "flavor" { default = "m1.small" }
variable "servers" { default = 2 }

data "openstack_networking_network_v2" "public" {
  name = "public"
}

resource "openstack_networking_network_v2" "web" {
  name = "web"
}

resource "openstack_networking_subnet_v2" "web" {
  network_id = openstack_networking_network_v2.web.id
  cidr       = "10.20.0.0/24"
}

resource "openstack_networking_router_v2" "web" {
  name                = "web"
  external_network_id = data.openstack_networking_network_v2.public.id
}

resource "openstack_networking_router_interface_v2" "web" {
  router_id = openstack_networking_router_v2.web.id
  subnet_id = openstack_networking_subnet_v2.web.id
}

resource "openstack_networking_secgroup_v2" "web" {
  name = "web"
}

# The load balancer connects from addresses on the subnet.
resource "openstack_networking_secgroup_rule_v2" "http" {
  security_group_id = openstack_networking_secgroup_v2.web.id
  direction         = "ingress"
  ethertype         = "IPv4"
  protocol          = "tcp"
  port_range_min    = 80
  port_range_max    = 80
  remote_ip_prefix  = openstack_networking_subnet_v2.web.cidr
}

resource "openstack_compute_instance_v2" "web" {
  count           = var.servers
  name            = "web-${count.index}"
  image_name      = var.image
  flavor_name     = var.flavor
  security_groups = [openstack_networking_secgroup_v2.web.name]
  user_data       = "#cloud-config\npackages: [nginx]\n"
  depends_on      = [openstack_networking_router_interface_v2.web]
  network {
    uuid = openstack_networking_network_v2.web.id
  }
}

resource "openstack_lb_loadbalancer_v2" "web" {
  name          = "web"
  vip_subnet_id = openstack_networking_subnet_v2.web.id
}

resource "openstack_lb_listener_v2" "http" {
  loadbalancer_id = openstack_lb_loadbalancer_v2.web.id
  protocol        = "HTTP"
  protocol_port   = 80
  insert_headers  = { X-Forwarded-For = "true" }
}

resource "openstack_lb_pool_v2" "web" {
  listener_id = openstack_lb_listener_v2.http.id
  protocol    = "HTTP"
  lb_method   = "ROUND_ROBIN"
}

resource "openstack_lb_member_v2" "web" {
  count         = var.servers
  pool_id       = openstack_lb_pool_v2.web.id
  address       = openstack_compute_instance_v2.web[count.index].access_ip_v4
  protocol_port = 80
}

resource "openstack_lb_monitor_v2" "web" {
  pool_id     = openstack_lb_pool_v2.web.id
  type        = "HTTP"
  delay       = 5
  timeout     = 3
  max_retries = 2
}

resource "openstack_networking_floatingip_v2" "web" {
  pool       = data.openstack_networking_network_v2.public.name
  port_id    = openstack_lb_loadbalancer_v2.web.vip_port_id
  depends_on = [openstack_networking_router_interface_v2.web]
}

output "url" {
  value = "http://${openstack_networking_floatingip_v2.web.address}"
}
