synod_folder(resources LINKS synod_base TEST_LINKS rapidcheck)
