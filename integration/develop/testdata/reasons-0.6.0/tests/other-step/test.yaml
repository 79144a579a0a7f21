location: other-step
