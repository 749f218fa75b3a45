<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="no-quorum-policy" value="stop" id="cib-bootstrap-options-no-quorum-policy"/>
        <nvpair name="stonith-timeout" value="90s" id="cib-bootstrap-options-stonith-timeout"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1.example.org">
        <instance_attributes id="n1.example.org-instance_attributes">
          <nvpair name="rack" value="1" id="n1.example.org-instance_attributes-rack"/>
        </instance_attributes>
      </node>
      <node id="2" uname="n2.example.org">
        <instance_attributes id="n2.example.org-instance_attributes">
          <nvpair name="rack" value="1" id="n2.example.org-instance_attributes-rack"/>
        </instance_attributes>
      </node>
      <node id="3" uname="n3.example.org">
        <instance_attributes id="n3.example.org-instance_attributes">
          <nvpair name="rack" value="2" id="n3.example.org-instance_attributes-rack"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <template id="guest" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="guest-instance_attributes">
          <nvpair name="hypervisor" value="qemu:///system" id="guest-instance_attributes-hypervisor"/>
          <nvpair name="migration_transport" value="ssh" id="guest-instance_attributes-migration_transport"/>
        </instance_attributes>
        <meta_attributes id="guest-meta_attributes">
          <nvpair name="allow-migrate" value="true" id="guest-meta_attributes-allow-migrate"/>
          <nvpair name="priority" value="5" id="guest-meta_attributes-priority"/>
        </meta_attributes>
        <operations>
          <op name="stop" timeout="2min" interval="0" id="guest-stop-0"/>
          <op name="migrate_to" timeout="600" interval="0" id="guest-migrate_to-0"/>
        </operations>
      </template>
      <primitive id="vm-dns1" template="guest">
        <instance_attributes id="vm-dns1-instance_attributes">
          <nvpair name="config" value="/srv/vms/dns1.xml" id="vm-dns1-instance_attributes-config"/>
        </instance_attributes>
      </primitive>
      <primitive id="vm-dns2" template="guest">
        <instance_attributes id="vm-dns2-instance_attributes">
          <nvpair name="config" value="/srv/vms/dns2.xml" id="vm-dns2-instance_attributes-config"/>
        </instance_attributes>
      </primitive>
      <primitive id="vm-old" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="vm-old-instance_attributes">
          <nvpair name="config" value="/srv/vms/old.xml" id="vm-old-instance_attributes-config"/>
        </instance_attributes>
        <meta_attributes id="vm-old-meta_attributes">
          <nvpair name="target-role" value="Stopped" id="vm-old-meta_attributes-target-role"/>
        </meta_attributes>
      </primitive>
      <primitive id="ipmi_n1" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ipmi_n1-instance_attributes">
          <nvpair name="ipaddr" value="192.0.2.101" id="ipmi_n1-instance_attributes-ipaddr"/>
          <nvpair name="login" value="ha" id="ipmi_n1-instance_attributes-login"/>
          <nvpair name="passwd" value="first secret" id="ipmi_n1-instance_attributes-passwd"/>
          <nvpair name="lanplus" value="1" id="ipmi_n1-instance_attributes-lanplus"/>
          <nvpair name="method" value="cycle" id="ipmi_n1-instance_attributes-method"/>
          <nvpair name="pcmk_host_list" value="n1.example.org" id="ipmi_n1-instance_attributes-pcmk_host_list"/>
          <nvpair name="pcmk_delay_base" value="5s" id="ipmi_n1-instance_attributes-pcmk_delay_base"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="60s" id="ipmi_n1-monitor-60s"/>
        </operations>
      </primitive>
      <primitive id="ipmi_n2" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ipmi_n2-instance_attributes">
          <nvpair name="ip" value="192.0.2.102" id="ipmi_n2-instance_attributes-ip"/>
          <nvpair name="username" value="ha" id="ipmi_n2-instance_attributes-username"/>
          <nvpair name="password" value="second=secret#" id="ipmi_n2-instance_attributes-password"/>
          <nvpair name="pcmk_host_list" value="n2.example.org" id="ipmi_n2-instance_attributes-pcmk_host_list"/>
          <nvpair name="pcmk_off_timeout" value="30" id="ipmi_n2-instance_attributes-pcmk_off_timeout"/>
        </instance_attributes>
      </primitive>
      <primitive id="ipmi_n3" class="stonith" type="external/ipmi">
        <instance_attributes id="ipmi_n3-instance_attributes">
          <nvpair name="hostname" value="n3.example.org" id="ipmi_n3-instance_attributes-hostname"/>
          <nvpair name="ipaddr" value="192.0.2.103" id="ipmi_n3-instance_attributes-ipaddr"/>
          <nvpair name="userid" value="ha" id="ipmi_n3-instance_attributes-userid"/>
          <nvpair name="passwd" value="third-secret" id="ipmi_n3-instance_attributes-passwd"/>
          <nvpair name="interface" value="lanplus" id="ipmi_n3-instance_attributes-interface"/>
          <nvpair name="priv" value="OPERATOR" id="ipmi_n3-instance_attributes-priv"/>
        </instance_attributes>
      </primitive>
      <primitive id="pdu" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="pdu-instance_attributes">
          <nvpair name="ip" value="192.0.2.110" id="pdu-instance_attributes-ip"/>
          <nvpair name="community" value="fourth-secret" id="pdu-instance_attributes-community"/>
          <nvpair name="pcmk_host_map" value="n1.example.org:1;n2.example.org:2;n3.example.org:3,4" id="pdu-instance_attributes-pcmk_host_map"/>
        </instance_attributes>
      </primitive>
      <group id="shop">
        <primitive id="vm-db" template="guest">
          <instance_attributes id="vm-db-instance_attributes">
            <nvpair name="config" value="/srv/vms/db.xml" id="vm-db-instance_attributes-config"/>
          </instance_attributes>
          <meta_attributes id="vm-db-meta_attributes">
            <nvpair name="priority" value="20" id="vm-db-meta_attributes-priority"/>
            <nvpair name="migration-threshold" value="3" id="vm-db-meta_attributes-migration-threshold"/>
            <nvpair name="failure-timeout" value="10min" id="vm-db-meta_attributes-failure-timeout"/>
          </meta_attributes>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-instance_attributes">
            <nvpair name="ip" value="192.0.2.80" id="address-instance_attributes-ip"/>
          </instance_attributes>
        </primitive>
        <primitive id="vm-web" template="guest">
          <instance_attributes id="vm-web-instance_attributes">
            <nvpair name="config" value="/srv/vms/web.xml" id="vm-web-instance_attributes-config"/>
          </instance_attributes>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="not-itself" rsc="ipmi_n1" score="-INFINITY" node="n1.example.org"/>
      <rsc_location id="shop-in-rack-1" rsc="shop">
        <rule score="-INFINITY" id="shop-in-rack-1-rule">
          <expression operation="ne" attribute="rack" value="1" id="shop-in-rack-1-rule-expression"/>
        </rule>
      </rsc_location>
      <rsc_location id="shop-on-n2" rsc="shop" score="200" node="n2.example.org"/>
      <rsc_location id="dns-on-n3" rsc-pattern="vm-dns" score="50" node="n3.example.org"/>
      <rsc_location id="connected" rsc="vm-dns1">
        <rule score="-INFINITY" boolean-op="or" id="connected-rule">
          <expression operation="not_defined" attribute="pingd" id="connected-rule-expression"/>
          <expression operation="lte" attribute="pingd" value="0" id="connected-rule-expression-0"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="dns-apart" score="-INFINITY">
        <resource_set id="dns-apart-0">
          <resource_ref id="vm-dns1"/>
          <resource_ref id="vm-dns2"/>
          <resource_ref id="vm-old"/>
        </resource_set>
      </rsc_colocation>
      <rsc_order id="dns-first" kind="Mandatory">
        <resource_set sequential="false" id="dns-first-0">
          <resource_ref id="vm-dns1"/>
          <resource_ref id="vm-dns2"/>
        </resource_set>
        <resource_set id="dns-first-1">
          <resource_ref id="vm-db"/>
        </resource_set>
      </rsc_order>
    </constraints>
    <fencing-topology>
      <fencing-level target="n1.example.org" index="1" devices="ipmi_n1" id="fencing"/>
      <fencing-level target="n1.example.org" index="2" devices="pdu" id="fencing-0"/>
      <fencing-level target="n2.example.org" index="1" devices="ipmi_n2" id="fencing-1"/>
      <fencing-level target="n2.example.org" index="2" devices="pdu" id="fencing-2"/>
      <fencing-level target="n3.example.org" index="1" devices="ipmi_n3" id="fencing-3"/>
      <fencing-level target="n3.example.org" index="2" devices="pdu" id="fencing-4"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair name="resource-stickiness" value="100" id="rsc-options-resource-stickiness"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="op-options">
        <nvpair name="timeout" value="45s" id="op-options-timeout"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
