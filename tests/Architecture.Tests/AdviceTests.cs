using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>
/// A message that advises deleting, cutting, replacing or taking over needs a test that does what it says, and then looks at the data.
/// The table has each file with such words in a message, their number of lines, and that test. A name stands for all tests that begin
/// with it.
/// </summary>
public sealed partial class AdviceTests
{
    // The words only describe or refuse.
    private const string NoAdvice = "";

    private static readonly Dictionary<string, (int Lines, string Test)> Played = new()
    {
        ["Hexad/CheckAof.cs"] = (3, "Cutting_is_advised_only_for_damage"),
        ["protocols/Control/Health/FactFindings.cs"] = (1, "Shrink_refuses_to_end_history_that_a_backup_needs"),
        ["protocols/Cluster/Ballot.cs"] = (1, NoAdvice),
        ["protocols/Cluster/Comeback.cs"] = (1, "A_primary_without_data_stops_waiting"),
        ["protocols/Cluster/Durable/DurableRefusals.cs"] = (1, "The_slots_of_a_lost_shard_go_to_the_others"),
        ["protocols/Cluster/Groups/GroupMembership.cs"] = (1, "An_empty_node_takes_the_groups_and_one_with_keys"),
        ["protocols/Cluster/Handshake.cs"] = (1, "A_node_that_claims_foreign_slots_is_reset"),
        ["protocols/Cluster/Operator.cs"] = (2, NoAdvice),
        ["node/Clustering/ClusterModule.cs"] = (1, "Keys_that_are_in_the_way_of_a_move_survive"),
        // The second is played by Shrink_refuses_to_end_history_that_a_backup_needs.
        ["base/Core/NodeAdvice.cs"] = (2, "A_stopped_shard_serves_again_and_a_node_with_damaged_records"),
        ["node/Clustering/StrayData.cs"] = (2, "An_operator_founds_a_new_shard"),
        // The second is played by One_member_alone_waits_for_a_second.
        ["protocols/Durability/Shard/ShardMachine.cs"] = (2, "After_a_takeover_the_command_that_has_failed"),
        ["protocols/Durability/Shard/Succession.cs"] = (1, "A_stopped_shard_goes_on_with_the_member_that_has_most"),
        ["node/CrossShard/ShardData.cs"] = (1, "A_shard_with_a_replica_that_lacks_the_feature"),
        ["node/Engine/Commands/DebugCommands.cs"] = (1, NoAdvice),
        ["node/Engine/Commands/MemoryCommands.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["node/Migration/SlotMigrations.cs"] = (1, "Keys_that_are_in_the_way_of_a_move_survive"),
        ["node/Migration/TargetReplicas.cs"] = (1, "After_CLUSTER_FORGET_the_slots_move"),
        ["protocols/Persistence/Aof/AofManifest.cs"] = (2, "A_primary_whose_base_is_removed_from_the_manifest"),
        ["node/Replicating/KeptData.cs"] = (1, "A_stopped_shard_serves_again_and_a_node_with_damaged_records"),
        ["node/Scripting/ScriptRun.cs"] = (1, "A_script_that_has_written_can_only_be_ended"),
        ["node/Serving/Dispatch/LongScripts.cs"] = (1, "A_script_that_has_written_can_only_be_ended"),
        ["node/Serving/Dispatch/OlderMembers.cs"] = (1, "A_write_that_an_older_Hexad_cannot_read_is_refused"),
        ["node/Standby/Orders.cs"] = (1, "A_gap_stops_it_with_its_data_and_a_reset_allows"),
        ["node/Storage/AppendOnly/AofFiles.cs"] = (1, "An_edited_manifest_loads_without_its_checksum"),
        ["node/Storage/AppendOnly/AofLoad.cs"] = (4, "A_primary_with_a_damaged_file_gets_all_keys_back"),
        ["node/Storage/AppendOnly/AofModule.cs"] = (1, "A_log_that_a_start_has_ignored_is_loaded"),
        ["node/Storage/Snapshots/OwnedFiles.cs"] = (1, NoAdvice),
        ["tools/ClusterTool/Admission.cs"] = (1, "A_node_that_claims_foreign_slots_is_reset"),
        ["protocols/Control/Health/ResourceFindings.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["tools/ClusterTool/DurabilityCommand.cs"] = (1, "Removing_the_nodes_that_the_tools_name"),
        ["protocols/Control/Steps/Removal.cs"] = (1, "Removing_the_nodes_that_the_tools_name"),
        ["protocols/Control/Steps/Intent.cs"] = (1, NoAdvice),
        ["tools/ClusterTool/KeyGroupsCommand.cs"] = (1, "A_refusal_prints_the_move"),
        ["tools/ClusterTool/NodeCommands.cs"] = (1, NoAdvice),
        ["protocols/Control/Recovery/DurableIncident.cs"] = (2, "The_keys_of_a_lost_shard_come_back"),
        ["protocols/Control/Recovery/NodeIncidents.cs"] = (3, "A_stopped_shard_serves_again_and_a_node_with_damaged"),
        // The second is played by When_both_copies_have_damaged_records.
        ["protocols/Control/Recovery/SlotIncidents.cs"] = (2, "The_keys_of_a_lost_shard_come_back"),
        ["tools/ClusterTool/ReshardCommands.cs"] = (1, "The_file_of_an_interrupted_plan_is_named"),
        // A question before an overwrite that the operator has asked for.
        ["tools/Backup/Restore/DumpLoader.cs"] = (1, NoAdvice),
        ["tools/Backup/Restore/KeyRestoreReport.cs"] = (1, "The_missing_keys_of_a_lost_shard_come_back"),
        ["tools/Backup/Restore/RestoreSource.cs"] = (1, NoAdvice),
        ["tools/Backup/Restore/RestoredDefinitions.cs"] = (2, "A_restore_prints_the_commands_that_take_an_alias"),
        // The second is no advice, but the title of a step.
        ["protocols/Control/Model/GroupLoad.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["protocols/Control/Steps/Reconciler.cs"] = (2, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["protocols/Control/Health/ShardHealth.cs"] = (1, "A_replica_of_another_server_is_removed"),
        ["tools/ClusterTool/SlotImport.cs"] = (2, "After_CLUSTER_FORGET_the_slots_move"),
        ["tools/ClusterTool/SlotMover.cs"] = (2, "With_replace_fix_and_reshard_keep_the_values"),
        ["tools/ClusterTool/Standby/StandbyCommand.cs"] = (2, "A_cluster_gives_up_its_keys_for_a_new_copy"),
        ["protocols/Control/Health/StandbyText.cs"] = (3, "A_cluster_gives_up_its_keys_for_a_new_copy"),
        ["protocols/Control/Planning/SwitchPlan.cs"] = (1, "The_old_side_becomes_the_standby_after_it_has_listed"),
        ["tools/ClusterTool/Standby/LostCommand.cs"] = (1, "The_old_side_becomes_the_standby_after_it_has_listed"),
        ["tools/Transfer/Export/ExportCheck.cs"] = (1, "What_only_the_target_has_is_reported"),
        ["tools/Transfer/Export/ExportCommand.cs"] = (1, "A_partial_export_is_completed_as_advised"),
        ["tools/Transfer/Follow/FollowerStatus.cs"] = (1, "The_consent_covers_one_loss"),
        ["tools/Transfer/Follow/LiveImport.cs"] = (1, "Dumps_arrive_whole_and_a_damaged"),
        ["tools/Backup/Service/SnapshotDuty.cs"] = (1, "The_history_of_a_former_cluster_is_deleted_as_advised"),
        ["tools/Transfer/Sources/DirectImport.cs"] = (2, "An_import_overwrites_a_key_of_the_cluster_only"),
        ["tools/Transfer/Sources/OfflineImport.cs"] = (1, "A_scan_notices_writers_and_opens_the_cluster"),
        ["tools/Backup/TransferCommands.cs"] = (2, "An_import_overwrites_a_key_of_the_cluster_only"),
        ["tools/Machines/Records/Backups/BackupAssignment.cs"] = (1, "The_recipes_work_one_after"),
        ["tools/Machines/Records/Configuration/ConfigCheck.cs"] = (3, "A_bad_line_is_refused_with_its_place"),
        ["tools/Machines/Service/Configuration/EditFindings.cs"] = (1, "An_edit_is_named_until_its_remedy"),
        ["tools/Machines/Records/Configuration/ConfigLayout.cs"] = (1, "An_unreadable_file_of_one_node_keeps_only_that_one_down"),
        ["tools/Machines/Verbs/Status/CapacityFindings.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["tools/Machines/Verbs/Scaling/SizeFindings.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["tools/Machines/Verbs/Scaling/SizeRefusals.cs"] = (1, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["protocols/Control/Health/MachineRemedies.cs"] = (2, "At_the_limit_of_memory_keys_can_be_deleted"),
        ["tools/Machines/Verbs/Containers/ContainerFindings.cs"] = (1, "A_new_cluster_waits_for_a_choice_if_its_bucket_has_a_backup"),
        ["tools/Machines/Records/Draining/Retirement.cs"] = (1, "Two_lost_machines_stop_when_they_are_reached"),
        ["tools/Machines/Verbs/Identity/AddressCommand.cs"] = (1, "A_new_address_needs_a_new_certificate_of_the_operator"),
        ["tools/Machines/Verbs/Import/ImportStatus.cs"] = (1, "A_source_that_returns_empty_replaces_the_copy_only_with_consent"),
        ["tools/Machines/Records/Repair/AsideFolder.cs"] = (1, "Discard_deletes_only_what_is_set_aside"),
        ["tools/Machines/Service/Repair/CopyRepair.cs"] = (1, NoAdvice),
        ["tools/Machines/Records/Repair/DamagedSecrets.cs"] = (1, "A_damaged_secret_does_not_spread"),
        ["tools/Machines/Verbs/Repair/DiscardCommand.cs"] = (2, NoAdvice),
        ["tools/Machines/Verbs/Repair/MendCommand.cs"] = (2, "When_both_copies_are_damaged_the_advised_restore"),
        ["tools/Machines/Service/Supervision/NodeTroubleFindings.cs"] = (1, "When_both_copies_have_damaged_records"),
        // The second is played by No_command_relies_on_a_new_password.
        ["tools/Machines/Verbs/Secrets/RotateCommand.cs"] = (2, "The_recipes_work_one_after"),
        ["tools/Machines/Verbs/Regions/RegionsCommand.cs"] = (1, "A_forgotten_region_stays_forgotten"),
        ["tools/Machines/Verbs/Regions/RoleVerbs.cs"] = (1, "A_third_region_is_not_promoted_beside_another"),
        ["tools/Machines/Records/Theft/TheftRecord.cs"] = (1, "Nothing_that_was_struck_or_stolen_returns"),
        ["tools/Machines/Service/Theft/JointRestart.cs"] = (1, "Nodes_that_would_start_without_data"),
        ["tools/Machines/Verbs/Certificates/CertificateCommand.cs"] = (1, "Nodes_call_each_other_with_the_certificate_of_the_cluster"),
        ["tools/Client/Certificates/CertificateCheck.cs"] = (1, "A_key_works_once_its_passphrase_is_removed"),
        ["tools/Up/PairHints.cs"] = (1, "Up_prints_the_present_roles_and_the_way_out"),
    };

    [Fact]
    public void A_message_that_advises_giving_something_up_is_in_the_table()
    {
        Dictionary<string, string[]> found = Repository.Files("*.cs", "src/protocols", "src/node", "src/io", "src/tools", "src/Hexad")
            .Append("src/base/Core/NodeAdvice.cs")
            .ToDictionary(static file => file["src/".Length..], static file => Repository.Read(file).Split('\n').Where(IsAdvice).ToArray());
        string[] unplayed = [.. found.Where(static file => file.Value.Length > Played.GetValueOrDefault(file.Key).Lines)
            .Select(static file => $"{file.Key} has {file.Value.Length}:\n{string.Join('\n', file.Value)}")];
        Assert.True(unplayed.Length == 0, $"Play the new advice in a test, and add it to the table.\n{string.Join('\n', unplayed)}");
        Assert.All(Played.Keys, file => Assert.NotEmpty(found.GetValueOrDefault(file, [])));
    }

    [Fact]
    public void The_tests_of_the_table_exist()
    {
        string[] tests = [.. Repository.Files("*Tests.cs", "tests").Select(Repository.Read)];
        Assert.All(Played.Values.Select(static row => row.Test).Where(static name => name != NoAdvice),
            name => Assert.Contains(tests, text => text.Contains("void " + name, StringComparison.Ordinal)));
    }

    private static bool IsAdvice(string line) => line.Contains(".ForCluster(\"readers\"", StringComparison.Ordinal)
        || (!NoMessage().IsMatch(line) && Text().Match(line).Value is var text && Sentence().IsMatch(text) && Advice().IsMatch(text));

    [GeneratedRegex(
        """^\s*(//|\[Command)|Summary =|syntax:|History =|"    |log\.Step\(|Order\.Say\(|(new (Plan)?(Step)?\(|On\(\w+, )"[a-z]+", """)]
    private static partial Regex NoMessage();

    [GeneratedRegex("\".*\"")]
    private static partial Regex Text();

    [GeneratedRegex("[a-z]+ [a-z]+ [a-z]+")]
    private static partial Regex Sentence();

    [GeneratedRegex("""
        TRIMSLOTS\ \w|
        TAKEOVER|CLUSTER\ (RESET|FORGET)|FLUSH(SLOT|ALL|DB)\b|NOSAVE|--fix\b|cluster-replace|Option\("replace"\)|adopt-shard|\ aside\b
        |\b(?i:remove|delete|cut|replace|overwrite)\ (it|its|them|their|that|this|these|the\ (files?|directory)|keys|\{)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Advice();
}
