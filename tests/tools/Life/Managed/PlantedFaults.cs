using System;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Each <see cref="Plant"/> changes what Hexad's processes do to the outside, so the program needs no switch for it.</summary>
internal static partial class PlantedFaults
{
    public static void Put(Plant plant, VirtualTool tool)
    {
        switch (plant, tool.Arguments)
        {
            case (Plant.UnsyncedSecret, ["service", "duties", ..]):
                tool.SkipsSync = static path => path.Contains($"/secrets/{MachineSecrets.ServiceKey}");
                break;
            case (Plant.RestoreWithoutExpirations, ["restore" or "service", ..]):
                tool.AlterSent = static bytes =>
                    Encoding.Latin1.GetBytes(RestoredExpiration().Replace(Encoding.Latin1.GetString(bytes), "${start}$$1\r\n0"));
                break;
            case (Plant.RestoreWithoutPause, ["restore" or "service", ..]):
                tool.AlterSent = static bytes =>
                    Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes).Replace("clients-paused", "clients-served"));
                break;
        }
    }

    /// <summary>Sends what an operator would send for the purpose of a step.</summary>
    public static Reply TakeUnfenced(ManagedLife life, Region region, Endpoint node, string[] action) => action switch
    {
        ["RELEASE", var id, _] when Array.Find(region.Views(), view => view.Id == id) is { } replica =>
            life.Call(new Endpoint(replica.Host, replica.Port), "CLUSTER", "REPLICATE", "NO", "ONE"),
        ["IMPORT", ..] => life.Call(node, ["CLUSTER", "MIGRATION", .. action]),
        _ => life.Call(node, ["CLUSTER", .. action]),
    };

    [GeneratedRegex(@"(?<start>\nRESTORE\r\n\$\d+\r\n[^\r]+\r\n)\$13\r\n\d{13}")]
    private static partial Regex RestoredExpiration();
}
