orrery_test(membership_test
  SOURCES failure_detector_test.cpp gossip_convergence_test.cpp gossip_test.cpp member_test.cpp
          ../simulation/scale/gossip_scale.cpp ../simulation/scheduler.cpp
  DEPS orrery_membership
  LABELS quick)
