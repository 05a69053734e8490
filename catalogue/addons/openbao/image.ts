/** The image of OpenBAO's servers, agents and jobs. It has security fixes that the image of the chart lacks. */
export const openbaoImage = "quay.io/openbao/openbao:2.6.6";

export const openbaoTag: string = openbaoImage.slice(openbaoImage.lastIndexOf(":") + 1);
