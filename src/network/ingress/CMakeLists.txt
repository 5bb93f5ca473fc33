synod_folder(ingress LINKS synod_base synod_names synod_names_core synod_names_calls synod_proxy synod_routing
                 synod_http synod_json synod_ports TEST_LINKS synod_machine)
