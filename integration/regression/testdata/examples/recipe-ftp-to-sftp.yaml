deployment: # saves time
  receive_locations: {erp: {endpoint: {stable_for: 1s}}}
