"""What commands ask of Azure themselves, without the program."""
