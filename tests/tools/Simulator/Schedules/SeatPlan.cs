namespace Hexad.Simulator.Schedules;

/// <summary>Where a node runs, and whose shard it is in at the start. Machines and nodes are given by their indexes.</summary>
public sealed record SeatPlan(int Machine, string Zone, int Primary);
