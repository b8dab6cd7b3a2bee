// All durations of a durable shard. Most follow from cluster-durable-timeout, which can change at any time.
//
// They decide how soon the shard reacts, and how often it does so needlessly. None decides whether a write is safe: the only time that
// does is that of ReadLease.
using System;

namespace Hexad.Durability;

/// <summary>The waits of a shard with a given timeout, each with its reason.</summary>
internal readonly struct Waits(long timeoutMs)
{
    // The steps of a node

    /// <summary>In a hand-over, clients wait, and neither the primary's sync nor the release of its replies causes a step.</summary>
    public const int PausedTickMs = 1;

    /// <summary>While an election, a change of the record or an operator's request is open.</summary>
    public const int UrgentTickMs = 10;

    /// <summary>Otherwise. A member notices the end of any wait this late at most.</summary>
    public const int MemberTickMs = 50;

    /// <summary>A node that only stores records has nothing to do but to ask after silent shards.</summary>
    public const int WitnessTickMs = 1000;

    // Repeated messages

    /// <summary>A member without a primary repeats its requests quickly at first, since clients wait.</summary>
    public const int EagerRequestMs = 40;

    /// <summary>After <see cref="UrgentSuccessionMs"/>, the shard may be stopped for long.</summary>
    public const int PatientRequestMs = 250;

    /// <summary>A report counts for three requests, so that one lost message does not make a node absent.</summary>
    public const int ReportMs = 3 * PatientRequestMs;

    /// <summary>A former primary repeats its request to the successor, since the first may be lost.</summary>
    public const int RepeatHandOverMs = 100;

    /// <summary>A witness that hears no primary asks whether the shard has ended. Nothing waits for the answer.</summary>
    public const int WitnessInquiryMs = 5000;

    /// <summary>The question about an open move is repeated quickly, since nobody serves its slots.</summary>
    public const int RepeatMoveMs = 20;

    /// <summary>Then the primary of the other shard may have changed, so all nodes are asked, at this interval.</summary>
    public const int BroadcastMoveMs = 250;

    // Fixed waits of a primary

    /// <summary>A write waits this long for a replica whose process is gone: its last confirmation may be on the way.</summary>
    public const int GoneReplicaMs = 20;

    /// <summary>A replica with this lag is a poor successor: paused clients would wait until it has caught up.</summary>
    public const int BehindMs = 100;

    /// <summary>A replica that was removed as slow stays out this long, and twice as long each time: each attempt stalls writes.</summary>
    public const int FirstBackOffMs = 500;

    /// <summary>The limit of that. A replica that has then kept up for as long begins anew.</summary>
    public const int MaxBackOffMs = 30_000;

    /// <summary>A change that has to wait for members is tried in each step. After this long without a try, it is not wanted.</summary>
    public const int PlanMs = 100;

    /// <summary>Choosing voters looks at all nodes of the cluster, so it is not done in each step.</summary>
    public const int ChooseVotersMs = 1000;

    /// <summary>The same for counting the members of the shard, while the floor is met.</summary>
    public const int CheckFloorMs = 250;

    /// <summary>A silent voter is replaced after this long, so that a restart changes no record.</summary>
    public const int LostVoterMs = 30_000;

    /// <summary>What is known of a node that gets no heartbeats any more is dropped.</summary>
    public const int ForgetContactMs = 60_000;

    /// <summary>A primary that shuts down does not wait for a replica that has lately said that it cannot take over.</summary>
    public const int StoppedTogetherMs = 5000;

    // Fixed waits of an election

    /// <summary>The time in which living members answer. A candidate waits that long for one that may have more data.</summary>
    public const int SiblingsMs = 100;

    // Heartbeats

    /// <summary>Voters get at least four heartbeats within <see cref="PrimarySilenceMs"/>.</summary>
    public long HeartbeatMs => Math.Min(500, timeoutMs / 4);

    /// <summary>A node whose last answer is older has missed two heartbeats, and the primary does not count on it.</summary>
    public long RecentAnswerMs => timeoutMs / 2;

    /// <summary>What a node has said about its options and its life changes rarely, so it counts for longer.</summary>
    public long KnownAnswerMs => timeoutMs;

    /// <summary>A primary whose own heartbeat is this late has been paused, and may have been replaced.</summary>
    public long OverdueHeartbeatMs => timeoutMs / 2;

    /// <summary>After a pause or a silence, old answers arrive and look new. This outlasts <see cref="RecentAnswerMs"/> for them.</summary>
    public long DistrustMs => timeoutMs * 3 / 4;

    /// <summary>A host repeats its report while its node is busy. Without another one, the node counts as silent.</summary>
    public long BusyReportMs => timeoutMs;

    /// <summary>A busy primary reads no answers, so only this much of such a time counts against replicas and voters.</summary>
    public long BusyChargeMs => timeoutMs / 16;

    // The in-sync set

    /// <summary>Writes wait this long for a replica before it is removed.</summary>
    public long SlowReplicaMs => timeoutMs;

    /// <summary>A replica that has said that it cannot store is unlikely to catch up.</summary>
    public long SickReplicaMs => timeoutMs / 4;

    /// <summary>An idle primary appends a PING for a silent replica at this interval, so that it is removed before a write waits.</summary>
    public long ProbeMs => timeoutMs / 4;

    /// <summary>Commits keep pace with a replica that advances. One that has stood still for this long holds them back no longer.</summary>
    public long StandstillMs => timeoutMs / 2;

    /// <summary>A replica enters only with a lag far below <see cref="SlowReplicaMs"/>, or it would soon be removed again.</summary>
    public long EntryLagMs => timeoutMs / 4;

    /// <summary>Writes wait this long for a replica that is about to enter.</summary>
    public long EnteringReplicaMs => timeoutMs / 2;

    /// <summary>After a replica has entered with a new life, answers from its former life may still be on their way.</summary>
    public long FormerLifeMs => timeoutMs / 2;

    /// <summary>Below the floor, writes wait this long for a replica: enough to reconnect, and less than most clients' timeouts.</summary>
    public long BelowFloorMs => 2 * timeoutMs;

    // The end of a term

    /// <summary>A founder withdraws an offer that its replicas and voters have not all stored by then.</summary>
    public long OfferMs => 2 * timeoutMs;

    /// <summary>A primary that can neither decide nor commit resigns. By then, the voters have had time to elect another.</summary>
    public long UndecidedMs => 2 * timeoutMs;

    /// <summary>Until the shard is on, no commit shows a primary that it is replaced. It resigns if voters are silent this long.</summary>
    public long StartingMajorityMs => timeoutMs;

    /// <summary>A later primary switches the shard on only when its predecessor has passed <see cref="StartingMajorityMs"/>.</summary>
    public long PredecessorMs => 2 * StartingMajorityMs;

    /// <summary>A candidate with a later promise gets this long to claim the record. Then the primary renews its own term.</summary>
    public long OutbidMs => timeoutMs / 2;

    /// <summary>Clients are paused this long at most, while the successor confirms the last writes.</summary>
    public long HandOverMs => timeoutMs / 2;

    /// <summary>A new primary that no replica reaches waits this long for a third member, as for a reboot. It serves no read.</summary>
    public long SecondOfSuccessorMs => 30 * timeoutMs;

    /// <summary>If commits need the sync of a primary that cannot store, the last writes are unlikely to be committed at all.</summary>
    public long UnfitHandOverMs => timeoutMs / 8;

    /// <summary>The replicas commit without a primary whose log has failed. If they lag this much, its clients get the error.</summary>
    public long FailedLogMs => timeoutMs / 4;

    /// <summary>Priority moves the role only this soon after an election. Later, that would be a second interruption.</summary>
    public long PreferenceMs => 5 * timeoutMs;

    /// <summary>A former primary keeps its clients paused this long, unless it hears a successor.</summary>
    public long SuccessorMs => timeoutMs;

    /// <summary>An operator's change may have to wait for the removal of a member. Then the operator learns what it waits for.</summary>
    public long OperatorRequestMs => 5 * timeoutMs;

    // Elections

    /// <summary>A primary that has been silent for this long is lost, and voters promise to a candidate.</summary>
    public long PrimarySilenceMs => timeoutMs;

    /// <summary>A voter that has promised refuses other candidates for this long, so that they do not outbid each other.</summary>
    public long CandidateSilenceMs => timeoutMs / 2;

    /// <summary>A node that was busy has not listened. Its primary gets the time for two more heartbeats.</summary>
    public long AfterBusyMs => timeoutMs / 2;

    /// <summary>A hand-over or an operator's order lets a member stand for this long, although the primary may be alive.</summary>
    public long ForcedMs => timeoutMs;

    /// <summary>Where a majority commits, a forced candidate first lets the living primary hand over: it could find no second.</summary>
    public long StepAsideMs => timeoutMs / 4;

    /// <summary>A failover that takes longer waits for a node to return, and needs no haste.</summary>
    public long UrgentSuccessionMs => timeoutMs;

    /// <summary>Then a member asks all nodes, at this interval: the voters that it knows may have been replaced.</summary>
    public long BroadcastInquiryMs => timeoutMs;

    /// <summary>A third member has reported no more data than the candidate, but may be unable to store its promise.</summary>
    public long ThirdPromiseMs => timeoutMs / 4;

    /// <summary>A member that cannot store waits longer for a silent one, which would be the better primary.</summary>
    public long SickCandidateMs => Math.Max(SiblingsMs, timeoutMs / 2);

    /// <summary>A member leaves the election to one with a better priority or more data for this long. That may be unable to win.</summary>
    public long PreferredSiblingMs => timeoutMs;

    /// <summary>The same for one with a healthier disk, which matters more.</summary>
    public long HealthierSiblingMs => 4 * timeoutMs;

    /// <summary>The same for one that may have what a torn end has lost. The shard must survive its loss, so this wait ends too.</summary>
    public long CutEndMs => 5 * timeoutMs;

    /// <summary>A member says that the shard has stopped only when living nodes have had the time to answer.</summary>
    public long StopVerdictMs => timeoutMs / 2;

    /// <summary>The record of a takeover may come from any node, so a member waits for it until it has asked all.</summary>
    public long TakeoverRecordMs => BroadcastInquiryMs;

    // Storage

    /// <summary>A write to the log or the file of the records has stalled if it takes as long as a replica may.</summary>
    public long StalledWriteMs => timeoutMs;

    /// <summary>Halfway there, the primary lets its members test their disks, and does not blame them for its lag.</summary>
    public long SuspectWriteMs => timeoutMs / 2;

    /// <summary>No commit waits for nodes.conf.</summary>
    public long StalledConfigMs => 2 * timeoutMs;

    /// <summary>An election can wait for a member that loads, so a load that has stopped must be told from a long one.</summary>
    public long StalledLoadMs => 5 * timeoutMs;

    /// <summary>No client waits for the sync of each second, which often takes seconds on a busy disk.</summary>
    public long StalledSyncMs => 10 * timeoutMs;

    /// <summary>A test write shows for this long that a member can store.</summary>
    public long TestedMs => timeoutMs;

    /// <summary>It is repeated before that has run out.</summary>
    public long RepeatTestMs => timeoutMs / 2;

    /// <summary>A node that stands still takes no results, so only this much between two steps counts against its disk.</summary>
    public long DiskChargeMs => Math.Max(100, timeoutMs / 8);

    /// <summary>Trouble that returns after this long is new, and its probation is not doubled.</summary>
    public long ForgivenMs => 60 * timeoutMs;

    // Waits that depend on the case

    /// <summary>A member that can store again is not preferred at once, or sick members would pass the shard back and forth.</summary>
    public long ProbationMs(int timeoutCount) => timeoutCount * timeoutMs;

    /// <summary>A candidate gives up after this long. It doubles with each failure, so that a slow network can still elect.</summary>
    public long CandidacyMs(int failureCount) => timeoutMs << failureCount;

    /// <summary>A former primary leaves the election to its successor, and for longer if it cannot serve itself.</summary>
    public long HoldBackMs(bool isUnfit) => isUnfit ? timeoutMs : timeoutMs / 2;

    /// <summary>It keeps silent at first, or others could overtake the successor. In a planned hand-over, that choice matters.</summary>
    public long HeadStartMs(bool isUnfit) => Math.Min(HoldBackMs(isUnfit), isUnfit ? SiblingsMs : 500);
}
