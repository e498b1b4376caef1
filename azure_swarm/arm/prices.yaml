# What `azure-swarm cost` counts with; put your own region's and agreement's prices here (https://prices.azure.com/api/retail/prices).
# `azure-swarm fit` chooses among the sizes that are listed.
# These are rounded list prices of Linux, pay as you go, in East US. They were not read from Azure's price list on that
# day, which was out of reach: those of VM sizes, of the NAT gateway and of addresses agree with public price tables, the
# others are general knowledge. West Europe is some 10 to 20 per cent dearer.
date: 2026-11-25
currency: USD
region: eastus
hoursPerMonth: 730
perHour:
  Standard_B2ats_v2: 0.0094
  Standard_B2als_v2: 0.0376
  Standard_B2as_v2: 0.0752
  Standard_B2ls_v2: 0.0416
  Standard_D2ls_v5: 0.085
  Standard_D4ls_v5: 0.17
  Standard_D2lds_v5: 0.096
  Standard_D4lds_v5: 0.192
  # What `azure-swarm up` suggests when Azure has no room for a size.
  Standard_D2as_v5: 0.086
  Standard_D4as_v5: 0.172
  Standard_D8as_v5: 0.344
  Standard_D16as_v5: 0.688
  Standard_D32as_v5: 1.376
  Standard_D2s_v5: 0.096
  Standard_D4s_v5: 0.192
  Standard_D8s_v5: 0.384
  Standard_D16s_v5: 0.768
  Standard_D32s_v5: 1.536
  Standard_D2ads_v5: 0.103
  Standard_D4ads_v5: 0.206
  Standard_D8ads_v5: 0.412
  Standard_D16ads_v5: 0.824
  Standard_D32ads_v5: 1.648
  Standard_D2as_v6: 0.0908
  Standard_D4as_v6: 0.182
  Standard_D8as_v6: 0.363
  Standard_D16as_v6: 0.726
  Standard_D32as_v6: 1.453
  Standard_D2as_v7: 0.0908
  Standard_D4as_v7: 0.182
  Standard_D8as_v7: 0.363
  Standard_D16as_v7: 0.726
  Standard_D32as_v7: 1.453
  Standard_D2s_v6: 0.101
  Standard_D4s_v6: 0.202
  Standard_D8s_v6: 0.403
  Standard_D16s_v6: 0.806
  Standard_D32s_v6: 1.613
  Standard_E2as_v5: 0.113
  Standard_E4as_v5: 0.226
  Standard_E8as_v5: 0.452
  Standard_E16as_v5: 0.904
  Standard_E32as_v5: 1.808
  public address: 0.005
  NAT gateway: 0.045
  # Two instances, which is what there are at least.
  Azure Bastion, Standard: 0.29
  # Up to five rules; each gigabyte that passes costs besides.
  load balancer: 0.025
perMonth:
  # Disks by their size in GiB; the next larger one is what a disk is billed as. What Standard SSDs read and write costs
  # besides.
  Standard SSD: {32: 2.4, 64: 4.8, 128: 9.6, 256: 19.2, 512: 38.4, 1024: 76.8, 2048: 153.6, 4095: 307.2}
  Premium SSD: {32: 5.28, 64: 10.21, 128: 19.71, 256: 38.02, 512: 73.22, 1024: 135.17, 2048: 259.05, 4095: 495.57}
  Basic: 5.0
  Standard: 20.0
  Premium: 50.0
  # One that runs every 15 minutes or less often.
  log search alert: 0.5
  # For each time series that a rule watches.
  metric alert: 0.1
  # For each GiB that the incremental snapshots of a disk store.
  snapshot: 0.05
perRun:
  # A standard test from one location.
  availability test: 0.000645
perGigabyte:
  # What the workspace takes in.
  Log Analytics: 2.3
