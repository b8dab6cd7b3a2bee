// How a record of the shared document names a machine:
//
//   owner 10.0.0.1                                 any field that ends with the machine's address
//   machine-id.owner 5f3a9c0177d2e4b8-10.0.0.1     its id, and that address again
//
// The id says which machine is meant, and the Roster where that is. The field is a copy, which MachineFacts keeps current.
// Release 0.8.0 may give the field to another machine, and keep the line that it does not know. So an id counts only beside its address.
namespace Hexad.Control;

/// <summary>A machine's id, with the address that a record has for it.</summary>
public sealed record MachineRef(string Id, string Address)
{
    /// <summary>Begins the line with an id. The name of the field follows.</summary>
    public const string Prefix = "machine-id.";

    /// <summary>Null if the text is none.</summary>
    public static MachineRef? Parse(string? text) => text?.Split('-') is [var id, var address] ? new(id, address) : null;

    /// <summary>This one, if a field with that address means it; otherwise null.</summary>
    public MachineRef? At(string? address) => address == Address ? this : null;

    public override string ToString() => $"{Id}-{Address}";
}
