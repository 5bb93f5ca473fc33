<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <short>Synod</short>
  <description>Synod's bridged containers and their overlay. They need the node's DNS and virtual IPs, and a way out.</description>
  <interface name="synod+"/>
</zone>
