synod_folder(znode LINKS synod_keyspace synod_zkwire synod_base TEST_LINKS rapidcheck
  LONG_TESTS ChildList.KeepsOrderAsAMapDoes Property.*)
