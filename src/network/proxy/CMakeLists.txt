synod_folder(proxy LINKS synod_base synod_names_core synod_routing synod_names_calls synod_http synod_ports nghttp2
             TEST_LINKS synod_machine)
