"""What only a checkout has: its set-up, the policy pack, and older names of commands."""
