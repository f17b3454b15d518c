# Boots a server, changes it through SSH, and saves it as an image.
variable "image" { default = "debian-13" }
variable "flavor" { default = "m1.small" }
variable "user" { default = "debian" }
variable "network" { type = string }

source "openstack" "base" {
  image_name          = "greeter"
  source_image_name   = var.image
  flavor              = var.flavor
  networks            = [var.network]
  floating_ip_network = "public"
  ssh_username        = var.user
}

build {
  sources = ["source.openstack.base"]

  provisioner "shell" {
    inline = ["echo hello > greeting", "sync"]
  }
}
