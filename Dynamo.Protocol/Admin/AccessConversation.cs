using System.Collections.Immutable;
using Dynamo.Core.Access;
using Dynamo.Core.Measurement;

namespace Dynamo.Protocol;

/// <summary>To a gossiper; answered by <see cref="Acknowledged"/> or <see cref="AdminRefused"/>.</summary>
internal sealed record ChangeGrants(GrantChange Change) : IWireMessage;

/// <summary>To a gossiper; answered by <see cref="Enforcement"/>.</summary>
internal sealed record EnforcementQuery : IWireMessage;

/// <param name="Hash">Of the grants in force; 0: there are none.</param>
/// <param name="Warnings">The ways around the grants at this node.</param>
internal sealed record Enforcement(ulong Hash, ImmutableArray<string> Warnings) : IWireMessage;

/// <summary>
/// Makes a gossiper log a command that nodes see only as reads and writes; answered by <see cref="Acknowledged"/> or
/// <see cref="AdminRefused"/>.
/// </summary>
/// <param name="Buckets">The command is refused if any of them is protected.</param>
internal sealed record AuditNote(string Command, string Outcome, ImmutableArray<string> Buckets) : IWireMessage;

internal sealed record Acknowledged : IWireMessage;

/// <summary>To a node's root; answered by <see cref="TopReport"/>.</summary>
internal sealed record TopRequest : IWireMessage;

internal sealed record TopReport(TopLists Lists) : IWireMessage;
