"""Looks at a running stack, and says what is wrong with it. Changes nothing."""
