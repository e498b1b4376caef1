"""The steps in which an `up` of the whole stack and `up APPLICATION` differ."""
