synod_folder(ports LINKS synod_base TEST_LINKS synod_sim)
