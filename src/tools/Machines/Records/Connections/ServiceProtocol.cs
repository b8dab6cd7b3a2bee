using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What a machine's service and its callers agree on, besides the names of requests.</summary>
internal static class ServiceProtocol
{
    /// <summary>Ends the refusal of a request that a later release has added. It is the same in all releases.</summary>
    public const string UnknownRequest = "which does not know this request.";

    /// <summary>Reads alternating names and values.</summary>
    public static List<KeyValuePair<string, string>> SecretsIn(string[] arguments) =>
    [
        .. arguments.Chunk(2).Select(static pair => pair is [var name, var text] && MachineSecrets.IsName(name)
            ? KeyValuePair.Create(name, text) : throw new MachineException("A secret has no value, or an invalid name.")),
    ];
}
