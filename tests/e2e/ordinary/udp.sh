# Answers each datagram on port 7 with the address that it came from.
exec socat -t 5 UDP-RECVFROM:7,fork SYSTEM:'read -r line; echo $SOCAT_PEERADDR'
