"""The local stand-in for Azure: azure-native types whose machines are containers."""
